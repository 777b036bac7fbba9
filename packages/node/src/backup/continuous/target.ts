/** The place of a continuous backup. Names are relative, with slashes. All methods reject with a BackupError. */
export interface Target {
  /** A file or folder as people know it. */
  show(name: string): string;
  /** The names of the files and folders directly in a folder, in any order; none if the folder does not exist. */
  list(folder: string): Promise<readonly string[]>;
  /** Undefined if the file does not exist. */
  read(name: string): Promise<Uint8Array | undefined>;
  /** Writes a file completely or not at all, and resolves when it is durable. */
  write(name: string, pieces: readonly Uint8Array[]): Promise<void>;
  /** Removes a file, if it exists. */
  remove(name: string): Promise<void>;
  /** Removes a folder that contains only files. */
  removeFolder(folder: string): Promise<void>;
}
