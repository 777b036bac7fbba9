/**
 * Observes a running node for requests from outside. Its threads may be delayed, usually by a disk. So they
 * are asked with a deadline, one question at a time, and their last answer is reported until there is a new one.
 */
import type { ActorState, Supervisor } from "@synod/actors";
import type { TlsKeys } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { X509Certificate } from "node:crypto";
import { performance } from "node:perf_hooks";
import { clearTimeout, setTimeout } from "node:timers";
import type { BackupStatus } from "../backup/continuous/writer.ts";
import type { NodeReport } from "../thread-calls/calls.ts";
import { lagOf, statusOf } from "./statuses.ts";

/** Identifies the node. */
export type About = Readonly<Record<"node" | "cluster" | "protocol", string>>;

export interface Observation {
  readonly about: About;
  /** When the node's certificate expires, in milliseconds since 1970; undefined for a network without TLS. */
  readonly certificateEnds: number | undefined;
  readonly authorityEnds?: number | undefined;
  /** The threads and the failed roles of the node; undefined while it starts. */
  readonly actors: readonly ActorState[] | undefined;
  /** The last report of each role. */
  readonly threads: readonly NodeReport[];
  readonly backup?: BackupStatus | undefined;
  /** Whether the node is to serve clients of etcd, and does not listen for them yet. */
  readonly awaitsEtcd?: boolean;
  /** The nodes of `cheap` that only vote. */
  readonly witnesses?: readonly number[];
  /** How long a thread has left a question for newer reports unanswered, in seconds. */
  readonly ageSeconds: number;
  /** How long the replica has lacked chosen slots without applying one, in seconds. */
  readonly stuckSeconds?: number;
}

export type Observed = Pick<Supervisor, "actors" | "threadReports">;

/** This is less than the second that Kubernetes allows for a probe. */
const usualDeadlineMs = 500;

export class Observer {
  readonly #about: About;
  readonly #deadlineMs: number;
  /** When the node's certificate and the authority that signed it expire, in milliseconds since 1970. */
  validity: { readonly certificateEndsMs?: number; readonly authorityEndsMs?: number | undefined } = {};
  #observed: Observed | undefined;
  #threads: readonly NodeReport[] = [];
  /** The time of the first question since the last answer. The time between questions says nothing about the thread. */
  #askedAt: number | undefined;
  #asking: Promise<void> | undefined;
  /** While the replica is behind: its last applied slot, the time of the first report with it, and the time since. */
  #behind: { readonly slot: number; readonly since: number; readonly seconds: number } | undefined;
  /** The continuous backup, if the node has one. */
  backup: { readonly status: BackupStatus } | undefined;
  awaitsEtcd = false;
  witnesses: readonly number[] = [];

  constructor(about: About, deadlineMs = usualDeadlineMs) {
    this.#about = about;
    this.#deadlineMs = deadlineMs;
  }

  /** Takes the keys that the node uses from now on. */
  shows(keys: TlsKeys | undefined): void {
    if (keys?.certificate === undefined) return;
    const own = new X509Certificate(keys.certificate);
    const known = `${keys.certificate}${keys.authority}`.match(/-+BEGIN CERTIFICATE-+[^-]+-+END CERTIFICATE-+/g) ?? [];
    const issuers = known.map((pem) => new X509Certificate(pem)).filter((each) => own.checkIssued(each));
    const ends = issuers.filter(({ publicKey }) => own.verify(publicKey)).map(({ validTo }) => Date.parse(validTo));
    const authorityEndsMs = ends.length === 0 ? undefined : Math.max(...ends);
    this.validity = { certificateEndsMs: Date.parse(own.validTo), authorityEndsMs };
  }

  /** Called when the node has started. */
  watch(observed: Observed): void {
    this.#observed = observed;
  }

  async look(): Promise<Observation> {
    if (this.#observed !== undefined) {
      this.#asking ??= this.#ask(this.#observed);
      await atMost(this.#asking, this.#deadlineMs);
    }
    return {
      about: this.#about,
      certificateEnds: this.validity.certificateEndsMs,
      authorityEnds: this.validity.authorityEndsMs,
      actors: this.#observed?.actors,
      threads: this.#threads,
      backup: this.backup?.status,
      awaitsEtcd: this.awaitsEtcd,
      witnesses: this.witnesses,
      ageSeconds: Math.max(
        this.#askedAt === undefined ? 0 : (performance.now() - this.#askedAt) / 1000,
        ...this.#threads.map(({ silentSeconds = 0 }) => silentSeconds),
      ),
      stuckSeconds: this.#behind?.seconds ?? 0,
    };
  }

  async #ask(observed: Observed): Promise<void> {
    this.#askedAt ??= performance.now();
    const threads = await Effect.runPromise(observed.threadReports);
    this.#asking = undefined;
    // If a running thread does not answer, it is blocked. Its last report is kept, and its age grows.
    if (threads.length === 0 && observed.actors.some(({ running }) => running)) return;
    this.#threads = threads;
    this.#askedAt = undefined;
    this.#noteProgress();
  }

  /** A busy replica is a little behind in most reports, but each of them has a later slot. */
  #noteProgress(): void {
    const seen = { threads: this.#threads };
    const slot = Number(statusOf(seen, "learner")["delivered"]);
    const now = performance.now();
    const since = this.#behind?.slot === slot ? this.#behind.since : now;
    this.#behind = (lagOf(seen) ?? 0) > 0 ? { slot, since, seconds: (now - since) / 1000 } : undefined;
  }
}

function atMost(work: Promise<void>, milliseconds: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, milliseconds);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
