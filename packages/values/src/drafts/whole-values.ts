/** The views of dates and bytes are copies, which are compared with their originals at the end. */
import { copyOfBytes, isBuffer } from "../buffers.ts";
import { requireNothingLost } from "../exact-data.ts";
import { edit } from "../writes.ts";
import { Draft, type Edits } from "./draft.ts";

export class DateDraft extends Draft<Date> {
  readonly view: Date = new Date(this.original);

  write(edits: Edits): void {
    if (this.drafts.isExact) requireNothingLost(this.view, "date");
    if (!Object.is(this.view.getTime(), this.original.getTime())) edits.edit(edit.setTime, this, this.view.getTime());
  }
}

export class BytesDraft extends Draft<Uint8Array> {
  readonly view: Uint8Array = copyOfBytes(this.original, isBuffer(this.original));

  write(edits: Edits): void {
    const { view, original } = this;
    if (this.drafts.isExact) requireNothingLost(view, "bytes");
    let start = 0;
    let end = view.length;
    while (start < end && view[start] === original[start]) start += 1;
    while (start < end && view[end - 1] === original[end - 1]) end -= 1;
    if (start === end) return;
    const part = view.subarray(start, end);
    edits.edit(edit.overwrite, this, start);
    edits.operand(part);
    // The part does not stay in memory.
    edits.drop(part);
  }
}
