// One instance of a service that runs a node of the cluster itself. The example starts three of them.
import { connect } from "synod";
import { loadClientConfigPromise, loadNodeConfigPromise, Node } from "synod/node";

export async function startService(nodeFolder: string, clientFolder: string) {
  const config = await loadNodeConfigPromise({ file: `${nodeFolder}/node.yaml` });
  const node = await Node.start(config, { onNotice: (notice) => console.log(notice) });
  const cluster = await connect(await loadClientConfigPromise({ file: `${clientFolder}/synod.yaml` }));
  const stop = async () => {
    await cluster.close();
    await node.close();
  };
  return { store: cluster.client(), stop };
}
