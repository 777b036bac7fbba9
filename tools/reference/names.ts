/** The names that are meant for users, in the order of docs/api.md. The READMEs of the packages show the other exports. */

export interface Section {
  readonly title: string;
  /** The entry point of the package `synod`, as a user imports it. */
  readonly from: string;
  readonly names: readonly string[];
}

const section = (title: string, from: string, names: string): Section => ({ title, from, names: names.split(/\s+/) });

export const sections: readonly Section[] = [
  section("Clusters", "synod", "Cluster ClusterOptions connect ConnectOptions RemoteCluster ClusterStatus"),
  section(
    "Nodes",
    "synod/node",
    "joinCluster JoinOptions keysFromSecret Node NodeOptions loadNodeConfigPromise loadClientConfigPromise",
  ),
  section("Machines", "synod", "defineMachine MachineOptions CommandContext QueryContext"),
  section("Tables", "synod", "table TableOptions Index UniqueIndex TableWrites RowRange RowPageOptions"),
  section(
    "The store",
    "synod",
    `KeyValueClient CallOptions QueryOptions PutOptions WatchOptions Collection TransactionRequest Attempt`,
  ),
  section("Locks and elections", "synod", "Lock LockOptions Election"),
  section(
    "Queues and schedules",
    "synod",
    "Queue QueueOptions AddOptions Job JobInfo WorkOptions QueueWorker Schedule ScheduledRun",
  ),
  section(
    "Workflows",
    "synod",
    "WorkflowOptions Workflow Run StepOptions StepAttempt StartOptions FlowOptions CancelOptions RunListOptions EventOptions RunEvent StartedRun RunStatus RunSummary StepStatus",
  ),
  section("Unit tests", "synod/client/testing", "testCluster TestCluster TestClusterOptions"),
  section("Testing a machine", "synod/simulator", "testMachine MachineTest"),
  section("Effect", "synod", "ClusterService KeyValue keyValueLayer"),
  section("Machines and jobs with Effect", "synod/cluster/effect", "effectsOf removeMachine queueOf scheduleOf"),
  section(
    "Errors",
    "synod",
    `NoQuorum Timeout Overloaded Cancelled SessionExpired CommandRefused MachineHalted NotPermitted Closed InvalidInput
    CallAborted QuotaExceeded DuplicateKey RowNotFound IndexNotReady InvalidValue QueueFull FinalError JobLost RunNotFound RunCancelled StepTimeout LimitError StoreError ChangesMissed LockLost ChangeRefused Unreachable ConfigurationError`,
  ),
];

/** Members that only Synod's own packages use, or that every error has. */
export const hiddenMembers: ReadonlySet<string> = new Set([
  "machineClient",
  "ask",
  "answer",
  "commit",
  "free",
  "over",
  "refusal",
  "cause",
  "options",
  "_tag",
  "message",
]);
