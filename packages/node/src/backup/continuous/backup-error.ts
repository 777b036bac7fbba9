import type { LogPoint } from "@synod/replica/internal";

/** A continuous backup cannot be read, written or restored. The message says why, and what to do. */
export class BackupError extends Error {
  override readonly name = "BackupError";
  /** If a restore has not reached its goal: the last state before that, which can be restored. */
  readonly lastGood: LogPoint | undefined;

  constructor(message: string, { lastGood, ...options }: ErrorOptions & { readonly lastGood?: LogPoint } = {}) {
    super(message, options);
    this.lastGood = lastGood;
  }
}

/** One file is damaged or missing. Other files may have the same slots. */
export class BadFile extends BackupError {}

export class MissingFile extends BadFile {}

/** A file is encrypted with a secret that was not given. */
export class MissingKey extends BackupError {}
