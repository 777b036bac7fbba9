/** Each feature through each of its interfaces, with a small input and a large one. It needs Redis's programs on the PATH. */
import { table } from "../page.ts";
import { buildEtcd } from "../programs.ts";
import { rounded, showProgress } from "../series.ts";
import type { Case, Way } from "./case.ts";
import { bullMqVersion, startBullMq, withContenders, type BullMq, type Contenders } from "./contenders.ts";
import { machineCases } from "./machine-cases.ts";
import { repeat } from "./meter.ts";
import { copyCases, storeCases } from "./store-cases.ts";

export async function calls(): Promise<readonly string[]> {
  const others = [`etcd ${buildEtcd()}`, `BullMQ ${bullMqVersion}`];
  await using bullMq = await startBullMq();
  const rows: (readonly string[])[] = [];
  const measure = async (cases: readonly Case[], contenders: Contenders): Promise<void> => {
    for (const each of cases) for (const n of each.sizes) rows.push(await rowOf(each, n, contenders, bullMq));
  };
  await withContenders((all) => warmUp(all).then(() => measure([...storeCases, ...machineCases], all)));
  for (const keys of [1000, 100_000]) await withContenders((all) => measure(copyCases(keys), all));
  const heading = ["µs of processor time (elapsed) for", "n", "library", "Effect", "etcd's protocol", "command line"];
  return table([...heading, ...others], [...Map.groupBy(rows, ([title]) => title).values()].flat());
}

/** Code that runs once for each batch is compiled only after thousands of them. */
export async function warmUp({ synod: { client, cluster }, asEtcd }: Contenders): Promise<void> {
  const queue = cluster.queue("warm-up");
  await using _ = queue.work(() => undefined, { concurrency: 1000 });
  const call = () => Promise.all([client.put("warm-up", "").then(() => client.get("warm-up")), queue.add("")]);
  await repeat(100, call, 4000);
  await repeat(1, () => Promise.all([call(), asEtcd.client.put("warm-up").value("")]), 12_000);
}

let names = 0;

export async function rowOf(
  row: Case,
  n: number,
  { synod, asEtcd, etcd }: Contenders,
  bullMq: BullMq,
): Promise<readonly string[]> {
  showProgress(`${row.title}, n = ${n}`);
  const cell = async <Clients>(way: Way<Clients> | undefined, clients: Clients): Promise<string> => {
    const cost = await way?.(clients, n, `case-${names++}-`);
    return cost === undefined ? "" : `${rounded(cost.processor)} (${rounded(cost.elapsed)})`;
  };
  return [
    row.title,
    rounded(n),
    await cell(row.library, synod),
    await cell(row.effect, synod),
    await cell(row.etcd, asEtcd),
    await cell(row.command, { ...synod, etcd }),
    await cell(row.etcd, etcd),
    await cell(row.bullMq, bullMq),
  ];
}
