/**
 * A small file that changes at each start, or while a node runs. Its name has no extension, because tools such as nodemon
 * restart a program whenever a `.json` file changes. Earlier releases wrote it with that extension.
 */
import { isThere, readIfThere } from "./presence.ts";
import { renameSync } from "./rename.ts";
import { writeWholeFile, writeWholeFileLater } from "./whole-file.ts";

export class ChangingFile {
  readonly #path: string;
  readonly #earlierPath: string;

  constructor(path: string) {
    this.#path = path;
    this.#earlierPath = `${path}.json`;
  }

  /** The earlier name counts first: beside the new one, it comes from an old copy that was put over the folder. */
  get path(): string {
    return isThere(this.#earlierPath) ? this.#earlierPath : this.#path;
  }

  read(): string | undefined {
    return readIfThere(this.#earlierPath) ?? readIfThere(this.#path);
  }

  write(text: string): void {
    this.#dropEarlierName();
    writeWholeFile(this.#path, text);
  }

  async writeLater(text: string, isWanted?: () => boolean): Promise<void> {
    this.#dropEarlierName();
    await writeWholeFileLater(this.#path, text, isWanted);
  }

  #dropEarlierName(): void {
    if (isThere(this.#earlierPath)) renameSync(this.#earlierPath, this.#path);
  }
}
