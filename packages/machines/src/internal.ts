/** The names that only Synod's own packages use. They may change in any release. */
export {
  defineBuiltIn,
  builtInTables,
  withColumns,
  type BuiltInContext,
  type BuiltInMachine,
  type ContextTools,
  type FailedTimer,
  type NamedMachine,
} from "./built-in.ts";
export {
  askedOnce,
  encodeCommand,
  encodeQuery,
  encodeRemoval,
  hasRemoval,
  isReadForExecutor,
  isRequestForExecutor,
  machineCallKind,
  nothingKnown,
  outcomeKind,
  readCallName,
  readOutcome,
  readQueryReply,
  readyQuery,
  type CallName,
  type MachineCall,
  type Need,
  type Outcome,
} from "./calls.ts";
export { maxDurationMs, maxNameLength, requireText, requireWhole } from "./checks.ts";
export type { Conversion, ConversionContext, ConversionStep, EarlierData, EarlierTimer } from "./conversion.ts";
export {
  defineMachine,
  type CommandContext,
  type ErrorClasses,
  type MachineDefinition,
  type MachineOptions,
  type QueryContext,
} from "./definition.ts";
export { describeError, errorFrom } from "./error-description.ts";
export { textOf } from "./error-text.ts";
export {
  CallAborted,
  DuplicateKey,
  IndexNotReady,
  RowNotFound,
  FinalError,
  isFinalError,
  notFound,
  QueueFull,
  QuotaExceeded,
  RunCancelled,
  RunNotFound,
  StepTimeout,
} from "./errors.ts";
export type { AnswerOf, InputOf, NamesOf, SchemaOf } from "./inferred.ts";
export type { AddedJob, FlowOptions, JobOptions, NewJobOptions, NewRunOptions } from "./job-options.ts";
export { jsonMachine, type JsonMachineOptions } from "./json/json-machine.ts";
export { encodeJson, readJson } from "./json/json-text.ts";
export { decodeState, encodeState } from "./json/state-text.ts";
export { pageByName, type NamePage } from "./name-pages.ts";
export { inProgramOnly, setDefinitionLoader, uptimeOf, variantOf, type DefinitionLoader } from "./registry.ts";
export {
  checkInput,
  InvalidInput,
  issuesOf,
  maxIssues,
  outputOf,
  validated,
  type StandardSchema,
} from "./standard-schema.ts";
export { table } from "./table.ts";
export type {
  QueryState,
  RowConversion,
  Index,
  ReadonlyTable,
  RowPage,
  RowPageOptions,
  RowRange,
  Table,
  TableDefinition,
  TableOptions,
  TablesOf,
  TableWrites,
  UniqueIndex,
} from "./table-types.ts";
