/** A program that opens a folder with `released-workflows.ts`, and writes snapshots until it is killed. */
import { Cluster } from "../src/index.ts";
import { files } from "./released-workflows.ts";

const options = { nodes: 1, placement: "node", machines: [files], snapshotBytes: 1000 } as const;
const cluster = await Cluster.start({ ...options, data: process.argv[2] });
for (;;) await cluster.clientOf(files).expire("none");
