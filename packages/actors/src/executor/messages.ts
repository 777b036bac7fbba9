/** What passes between the thread of an executor and that of its replica. */
import type { TurnResult } from "@synod/executor/internal";
import type { Need } from "@synod/machines/internal";
import type { MessagePort } from "node:worker_threads";
import type { DefinitionsModule } from "../control.ts";
import type { FiguresMessage } from "./reports.ts";

export interface ExecutorSettings {
  readonly modules: readonly DefinitionsModule[];
  /** The memory of the thread, beyond which a call is aborted. */
  readonly heapBytes: number;
  /** The memory of the node's `NodeClock`. */
  readonly clock: SharedArrayBuffer;
  /** Carries turns, and these messages. */
  readonly port: MessagePort;
  /** Shared memory, which can be read while the thread is stuck, and after it has ended. */
  readonly progress: Float64Array;
}

/** How often an invocation has begun or ended; whether one runs; and the three numbers of this turn's last invocation. */
export const progressField = { count: 0, isRunning: 1, invocation: 2, end: 5 } as const;

/** In place of the kind of the invocation that runs. Only work that a call has left behind keeps the thread busy then. */
export const betweenTurns = -1;

export type ExecutorMessage =
  /** It has imported the modules. */
  | { readonly code: readonly Need[] }
  | { readonly result: TurnResult }
  | FiguresMessage
  | { readonly notice: string }
  /** A turn has thrown this. */
  | { readonly failure: unknown };
