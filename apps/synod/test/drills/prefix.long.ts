import { sectionOf } from "@synod/client/internal";
import { revisionTimes } from "@synod/node-state/internal";
import { expect, test, vi } from "vitest";
import { runHere } from "../run-here.ts";
import { all, Drill, patiently } from "./drill.ts";
import { Load } from "./load.ts";

const patient = { deadlineMs: patiently.timeout };

test(
  "a deleted prefix comes back while clients write, and the doctor sees nodes fail",
  { timeout: 600_000 },
  async () => {
    const drill = await Drill.of("init");
    drill.flags = ["--backup", "backup"];
    await drill.startAll();
    const load = await Load.on(drill);
    const client = load.cluster.client();
    const ask = async (...words: readonly string[]) => {
      const { code, stdout } = await runHere([...words, "--json", "--config", drill.path("D/client/synod.yaml")]);
      return { code, ...JSON.parse(stdout).value };
    };
    // The disk of a busy test machine may really be slow.
    const doctorFinds = (...kinds: readonly string[]) =>
      vi.waitFor(async () => {
        const { code, problems, unchecked } = await ask("doctor", "--ignore", "slow-disk");
        expect(problems.map(({ kind }: { kind: string }) => kind)).toEqual(kinds);
        expect({ code, unchecked }).toEqual({ code: kinds.length === 0 ? 0 : 1, unchecked: [] });
      }, patiently);

    // Writes from before the cluster's first recorded time have none.
    await vi.waitUntil(
      async () => (await sectionOf(load.cluster, revisionTimes).marks(undefined, patient)).length,
      patiently,
    );
    // More keys than fit into one transaction.
    const settings = Object.fromEntries(
      Array.from({ length: 1100 }, (_, index) => [`config/${index}`, `value ${index}`]),
    );
    await Promise.all(Object.entries(settings).map(([key, value]) => client.put(key, value, patient)));
    await load.etcd.put("config/theme").value("dark");
    const expected = { ...settings, "config/theme": "dark" };
    const time = await vi.waitUntil(async () => (await ask("history", "config/theme")).changes[0].time, patiently);
    await vi.waitUntil(() => Date.now() > Date.parse(time), patiently);
    await doctorFinds();
    const typed = { "2031-05-06 09:30": time, "/mnt/backup": "backup" };

    await load.etcd.delete().prefix("config/");
    await client.put("config/7", "wrong", patient);
    await client.put("config/stray", "wrong", patient);
    const said = await drill.follow("Somebody deleted or overwrote a prefix", typed);
    expect(said).toMatch(/revision \d+ +put dark\n.* revision \d+ +delete\n/);
    expect(said).toContain("overwrite 1 key:\n  config/7\ndelete 1 key:\n  config/stray\n");
    expect(await load.etcd.getAll().prefix("config/").strings()).toEqual(expected);
    await load.expectIn(load.cluster);
    await load.advance();

    await client.transact({ success: [{ kind: "delete", prefix: "config/" }] }, patient);
    await client.compact((await client.revision(patient)) - 1, patient);
    const leader = await vi.waitUntil(async () => (await load.cluster.status()).leader, patiently);
    await drill.stop([leader - 1]);
    await load.advance();
    await doctorFinds("down", "no-tolerance");
    await drill.follow("The history does not reach back", typed);
    expect(await load.etcd.getAll().prefix("config/").strings()).toEqual(expected);
    await load.expectIn(load.cluster);

    await drill.stop([leader % all.length]);
    await vi.waitFor(async () => expect((await ask("doctor")).problems[0].kind).toBe("no-quorum"), patiently);
  },
);
