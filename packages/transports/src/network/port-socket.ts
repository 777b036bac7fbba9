/** A connection between two threads of one process. It needs neither TLS nor the system's network, which cost more than a read. */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { MessagePort } from "node:worker_threads";
import { postFrame } from "../posted-frame.ts";

export type AnySocket = Socket | PortSocket;

export class PortSocket extends Duplex {
  bytesRead = 0;
  bytesWritten = 0;
  readonly #port: MessagePort;

  constructor(port: MessagePort) {
    super();
    this.#port = port;
    port.on("message", (chunk: Uint8Array) => {
      this.bytesRead += chunk.length;
      this.push(chunk);
    });
    port.on("close", () => this.destroy());
  }

  /** A port cannot pause. The connection limits the bytes that are under way. */
  override _read(): void {}

  /** The buffer of a long chunk is transferred, so the writer must own it. */
  override _write(chunk: Buffer<ArrayBuffer>, _: BufferEncoding, done: () => void): void {
    this.bytesWritten += chunk.length;
    postFrame(this.#port, chunk);
    done();
  }

  override _final(done: () => void): void {
    this.#port.close();
    done();
  }

  override _destroy(failure: Error | null, done: (failure: Error | null) => void): void {
    this.#port.close();
    done(failure);
  }
}
