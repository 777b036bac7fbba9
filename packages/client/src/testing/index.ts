/** Unit tests of machines, queues and schedules. */
export { testCluster, type TestCluster, type TestClusterOptions } from "./test-cluster.ts";
