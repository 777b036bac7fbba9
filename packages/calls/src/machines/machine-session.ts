/** What the calls of machines need of a session. */
import type { ByteReader, ByteWriter } from "@synod/wire";
import type { CallOptions, QueryOptions, WithAnySignal } from "../options/admission.ts";

type Submit<Options> = <Answer>(
  encode: (writer: ByteWriter) => void,
  decode: (reader: ByteReader) => Answer,
  resolve: (answer: Answer) => void,
  reject: (error: unknown) => void,
  options?: WithAnySignal<Options>,
) => void;

type Call<Options> = <Answer>(
  encode: (writer: ByteWriter) => void,
  decode: (reader: ByteReader) => Answer,
  options?: Options,
) => Promise<Answer>;

type Asking = QueryOptions & { readonly isLongPoll?: boolean };

export interface MachineSession {
  readonly submitCommand: Submit<CallOptions>;
  readonly submitQuery: Submit<Asking>;
  readonly command: Call<CallOptions>;
  readonly query: Call<Asking>;
}
