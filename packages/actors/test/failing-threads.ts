/** A chain of `workerData` threads. Each passes calls on to the next, and the last one fails. */
import { StorageError } from "@synod/storage";
import Comlink from "comlink";
import nodeEndpoint from "comlink/dist/esm/node-adapter.mjs";
import { Worker, workerData } from "node:worker_threads";
import { obeyParent } from "../src/parent.ts";

function fail(): never {
  const cause = Object.assign(new Error("the disk"), { code: "EIO", errno: -5, cannotBeCopied: fail });
  throw new StorageError("io", "log", "no", { cause });
}

const last = { fail, end: () => void setImmediate(fail) };
const start = () => new Worker(new URL(import.meta.url), { workerData: workerData - 1 });
const next = workerData === 1 ? last : Comlink.wrap<typeof last>(nodeEndpoint(start()));
obeyParent({ fail: () => next.fail(), end: () => next.end() });
