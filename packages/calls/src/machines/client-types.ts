/** The type of a machine's client, as it follows from the machine's definition. */
import type { AnswerOf, InputOf, MachineDefinition, NamesOf, SchemaOf } from "@synod/machines/internal";
import type { CallOptions, QueryOptions } from "../options/admission.ts";

export interface QueryOf<Input extends readonly unknown[], Answer> {
  /** Reads without writing to the log, linearizably unless `staleMs` is set. */
  (...parameters: [...Input, options?: QueryOptions]): Promise<Answer>;
  /**
   * Reports the answer now, and again whenever it has changed. A slow reader gets only the latest one. It continues while
   * nodes fail, and ends with the signal, with the cluster, or with an error of the query.
   */
  subscribe(...parameters: [...Input, options?: { readonly signal?: AbortSignal }]): AsyncGenerator<Answer, undefined>;
}

/** A function for each command and query. They reject with the error that the machine has thrown, or with a ClientError. */
export type ClientOf<Machine extends MachineDefinition> = {
  readonly [Name in NamesOf<Machine["commands"]>]: (
    ...parameters: [...InputOf<Machine["commands"][Name], SchemaOf<Machine, Name>>, options?: CallOptions]
  ) => Promise<AnswerOf<Machine["commands"][Name]>>;
} & {
  readonly [Name in NamesOf<Machine["queries"]>]: QueryOf<
    InputOf<Machine["queries"][Name], SchemaOf<Machine, Name>>,
    AnswerOf<Machine["queries"][Name]>
  >;
};
