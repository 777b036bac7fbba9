/** The data of a job. Each move of a job writes its row again, so large data lie in a row of their own. */
import { table, type Table } from "@synod/machines/internal";

export interface JobContent {
  /** Only workers decode it. It is a string, because a command would get a copy of bytes. */
  data: string;
  /** What a schema has made of the data, or `sameAsData`. Missing until a schema has checked them. */
  output?: string | undefined;
}

/** The fields of a job that this concerns. */
export interface WithContent extends JobContent {
  readonly queue: string;
  readonly id: string;
  /** The size of its content if that lies apart. Then `data` is empty. */
  apartBytes?: number | undefined;
}

export const contents = table<Omit<WithContent, "apartBytes">>()({ key: ["queue", "id"] });

interface Tables {
  readonly contents: Table<typeof contents>;
}

const maxInlineBytes = 2048;

export function contentOf(tables: Tables, job: Readonly<WithContent>): Readonly<JobContent> {
  return (job.apartBytes === undefined ? undefined : tables.contents.get([job.queue, job.id])) ?? job;
}

export function contentBytes({
  data,
  output = "",
  apartBytes = 0,
}: Readonly<JobContent & Partial<WithContent>>): number {
  return data.length + output.length + apartBytes;
}

export function storeContent(tables: Tables, job: WithContent, { data, output }: Readonly<JobContent>): void {
  const { queue, id } = job;
  const sizeBytes = contentBytes({ data, output });
  const isApart = sizeBytes > maxInlineBytes;
  if (isApart) tables.contents.put({ queue, id, data, output });
  else if (job.apartBytes !== undefined) tables.contents.delete([queue, id]);
  job.data = isApart ? "" : data;
  if (output !== undefined || job.output !== undefined) job.output = isApart ? undefined : output;
  if (isApart || job.apartBytes !== undefined) job.apartBytes = isApart ? sizeBytes : undefined;
}
