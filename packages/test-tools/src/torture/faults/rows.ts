/** Faults of the file in which a node keeps the rows of its tables. */
import { loadSqlite } from "@synod/storage/internal";
import { globSync, statSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "../machine.ts";
import { isInCommit } from "../tables/write-ahead-log.ts";
import { until, wait } from "../until.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";
import { dataOf, nodeOf } from "./healing.ts";

const damagedPlaces = 16;
/** A node commits its rows at least this often. */
const commitMs = 1000;

export function needsTables({ ballastBytes }: World): string | undefined {
  return ballastBytes > 0 ? undefined : "only a run with --tables has this fault";
}

export const killInCommit: Fault = {
  about: "the process is killed with -9 while it commits rows, and started again",
  machines: 1,
  impossible: needsTables,
  async begin(world, [machine], signal) {
    const isCaught = async (): Promise<boolean> => {
      const file = await rowsOf(world, machine);
      if (file === undefined) return false;
      for (const end = performance.now() + commitMs; performance.now() < end; await wait(1, signal)) {
        if (signal.aborted || !isInCommit(file)) continue;
        await machine.kill();
        if (isInCommit(file)) return true;
        // The commit has ended before the signal arrived.
        await machine.start(signal);
      }
      return false;
    };
    // The faults that remove files take turns, too.
    await world.changes.run(() => until(`a commit of rows on machine ${machine.number}`, isCaught, signal));
    return () => machine.start(signal);
  },
};

export const loseRows = lossOfRows("the file of rows is deleted while the node runs", (_machine, file) =>
  rm(file, { force: true }),
);

export const damageRows = lossOfRows("a node is killed, and its file of rows is damaged", (machine, file) =>
  machine.whileDown(async () => {
    // A checkpoint first, or else the write-ahead log could have intact copies of all damaged pages.
    const database = new (loadSqlite().DatabaseSync)(file);
    database.exec("PRAGMA wal_checkpoint");
    database.close();
    await using opened = await open(file, "r+");
    const { size } = await opened.stat();
    for (let place = 1; place <= damagedPlaces; place++)
      await opened.write("damaged", Math.floor((size * place) / (damagedPlaces + 1)));
  }),
);

function lossOfRows(about: string, lose: (machine: Machine, file: string) => Promise<void>): Fault {
  return {
    about,
    machines: 1,
    impossible: needsTables,
    async begin(world, [machine], signal) {
      // The next node loses its data only after this one has its rows again.
      await world.changes.run(async () => {
        const file = await wholeRows(world, machine, undefined, signal);
        if (file === undefined) return;
        const lost = identityOf(file);
        await lose(machine, file);
        await machine.start(signal);
        await wholeRows(world, machine, lost, signal);
      });
      return async () => undefined;
    },
  };
}

/** Resolves with the file when the node reports all ballast, and the file is not the lost one; undefined if the run ends first. */
async function wholeRows(
  world: World,
  machine: Machine,
  lost: string | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  const node = await nodeOf(world, machine);
  let file: string | undefined;
  const isWhole = async (): Promise<boolean> => {
    file = await rowsOf(world, machine);
    if (file === undefined || identityOf(file) === lost) return false;
    const { roles } = await world.cluster.status();
    return roles.some((role) => role.node === node && Number(role.report?.status["rowBytes"]) >= world.ballastBytes);
  };
  await until(`node ${node} to have all rows`, isWhole, signal);
  return signal.aborted ? undefined : file;
}

/** Undefined while the node has no file of rows, or replaces one. */
async function rowsOf(world: World, machine: Machine): Promise<string | undefined> {
  const folder = join(dataOf(machine), `node-${await nodeOf(world, machine)}`);
  const [file, other] = globSync("**/rows-*.db", { cwd: folder });
  return file === undefined || other !== undefined ? undefined : join(folder, file);
}

/** A new file may get the name and the inode of a deleted one. */
function identityOf(file: string): string {
  const stats = statSync(file, { throwIfNoEntry: false });
  return `${file} ${stats?.ino} ${stats?.birthtimeMs}`;
}
