/** Connects the writer of the continuous backup with a node's target and thread. */
import { ConfigurationError } from "@synod/calls/internal";
import { errorMessage } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { EventEmitter, once } from "node:events";
import type { BackupConfig } from "../../config/node-config.ts";
import { readGeneration } from "../../network/generation.ts";
import type { NodeNetwork } from "../../network/settings.ts";
import { Archive } from "./archive.ts";
import { archivesOf, keysOf, openTarget } from "./open.ts";
import { BackupWriter, defaultBufferBytes, type BackupSource } from "./writer.ts";

export class NodeBackup {
  readonly ofThread: NonNullable<NodeNetwork["backup"]>;
  readonly #config: BackupConfig;
  readonly #changes = new EventEmitter();

  constructor(config: BackupConfig) {
    const { target, endpoint, bufferBytes = defaultBufferBytes } = config;
    this.#config = config;
    this.ofThread = {
      target: endpoint === undefined ? target : `${target} at ${endpoint}`,
      tailBytes: bufferBytes,
      holdsClients: new Int32Array(new SharedArrayBuffer(4)).fill(1),
    };
  }

  /** Completes when the node holds its clients, or when it does not. */
  whenHolding(holds: boolean): Effect.Effect<void> {
    return Effect.promise(async (signal) => {
      while (this.ofThread.holdsClients[0] !== Number(holds)) await once(this.#changes, "change", { signal });
    });
  }

  /** Writes the backup until the scope closes. */
  readonly run = Effect.fnUntraced(
    { self: this },
    function* (
      this: NodeBackup,
      data: string,
      source: Pick<BackupSource, "node" | "isWitness" | "recoveredThrough" | "snapshots" | "tail" | "onNotice">,
    ): Effect.fn.Return<BackupWriter, ConfigurationError, Scope.Scope> {
      const stop = new AbortController();
      const giveUp = new AbortController();
      const [target, keys] = yield* Effect.tryPromise({
        try: async () => [await openTarget(this.#config, giveUp.signal), keysOf(this.#config)] as const,
        catch: (cause) => new ConfigurationError({ message: `backup: ${errorMessage(cause)}`, cause }),
      });
      const { cluster } = source.snapshots.about;
      let generation = 0;
      const name = (): string => {
        generation ||= Number(readGeneration(data)?.generation);
        return generation > 0 ? `${cluster}.${generation}` : cluster;
      };
      const writer = new BackupWriter(this.#config, {
        ...source,
        target: this.ofThread.target,
        name,
        open: (folder) => new Archive(target, folder, keys),
        list: () => archivesOf(target, keys),
        holdClients: (holds) => {
          Atomics.store(this.ofThread.holdsClients, 0, Number(holds));
          this.#changes.emit("change");
        },
      });
      const running = writer.run(stop.signal);
      yield* Effect.addFinalizer(() =>
        Effect.promise(async () => {
          stop.abort();
          await running;
          giveUp.abort();
        }),
      );
      return writer;
    },
  );
}
