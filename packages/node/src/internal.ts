/** Names that only Synod's own packages use. They may change in any release. */
export { checkCertificateFiles } from "./certificates/certificate-files.ts";
export { RenewableKeys, watchFiles } from "./certificates/renewable-keys.ts";
export { hasPeers, loadPeerConfig } from "./config/load-peer-config.ts";
export { Peer, type PeerOfNode, type PeerOptions } from "./peers/peer.ts";
export { observationOf, revokedOf } from "./node.ts";
export { clusterOf } from "./peers/peer-state.ts";
export { readBackup, type Backup } from "./backup/backup-file.ts";
export { writeNewCluster, type NewClusterOptions, type NewGeneration } from "./recovery/new-cluster.ts";
export { planRecovery, type Findings } from "./recovery/recover.ts";
export { loadTarget, type Target } from "./recovery/target.ts";
export { metrics } from "./observe/metrics.ts";
export { fieldOf, only, type Metric, type Sample } from "./observe/metrics/metric.ts";
export { histogramOf } from "./observe/metrics/storage.ts";
export { prometheusText } from "./observe/prometheus.ts";
export { readYaml } from "./config/text-file.ts";
export { maxQuotaBytes, minQuotaBytes } from "@synod/store/internal";
