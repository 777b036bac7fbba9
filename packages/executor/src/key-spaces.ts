/** The first byte of the key of a row says what it belongs to. */
export const keySpace = {
  /** By the name of a machine: the head of its journal. */
  head: "\x01",
  journal: "\x02",
  /** What tables and indexes there are. */
  catalog: "\x03",
  /** The rows of tables, and the entries of their indexes. Timers are stored like a table. */
  table: "\x04",
  /** The number of rows with a prefix. */
  count: "\x05",
  /** By the name of a machine: the head of its timers. */
  timers: "\x06",
  /** By the name of a machine: how far the data of an earlier release are converted. */
  conversion: "\x07",
} as const;
