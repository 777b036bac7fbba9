/**
 * Knows which runs a cancel must reach. A run that ends passes its children on to the run that it was cancelled with. So a chain of
 * runs that start each other costs one row, however long it is, and no link breaks when an ended run is forgotten.
 */
import type { RunName } from "./history.ts";
import type { KnownRun, StoredRun, WorkflowContext, WorkflowTables } from "./tables.ts";

interface Family {
  readonly tables: WorkflowTables;
  readonly context: WorkflowContext;
  open(name: RunName): { readonly run: StoredRun } | undefined;
}

export function knownRunOf({ queue: workflow, id, token }: Readonly<StoredRun>): KnownRun {
  return { workflow, id, token };
}

export function addChild(tables: WorkflowTables, run: StoredRun, child: Readonly<StoredRun>): void {
  tables.children.put({ token: run.token, relative: child.token, workflow: child.queue, id: child.id });
  run.children = (run.children ?? 0) + 1;
}

/** Each gets a command of its own, because it may have thousands of children itself. */
export function cancelChildren(family: Family, run: Readonly<StoredRun>, force: boolean): void {
  for (const child of childrenOf(family, run)) {
    child.dueCancel = { force };
    family.context.after(0).cancel({ ...knownRunOf(child), force });
  }
}

/** The run has ended for good. */
export function leaveFamily(family: Family, run: StoredRun): void {
  const { tables } = family;
  // The timer would find neither the run nor its children.
  if (run.dueCancel !== undefined) cancelChildren(family, run, run.dueCancel.force);
  run.dueCancel = undefined;
  const above = openKnown(family, run.guardian ?? run.parent);
  const guardian = above !== undefined && tables.children.delete([above.token, run.token]) ? above : undefined;
  if (guardian !== undefined) guardian.children = (guardian.children ?? 0) - 1;
  if ((run.children ?? 0) === 0) return;
  if (guardian !== undefined) {
    for (const child of childrenOf(family, run)) {
      child.guardian = knownRunOf(guardian);
      addChild(tables, guardian, child);
    }
  }
  for (const { relative } of tables.children.rows([run.token])) tables.children.delete([run.token, relative]);
  run.children = 0;
}

function childrenOf(family: Family, { token, children = 0 }: Readonly<StoredRun>): StoredRun[] {
  const rows = children === 0 ? [] : [...family.tables.children.rows([token])];
  return rows.flatMap(({ workflow, id, relative }) => openKnown(family, { workflow, id, token: relative }) ?? []);
}

function openKnown(family: Family, known: KnownRun | undefined): StoredRun | undefined {
  const run = known && family.open(known)?.run;
  return run?.token === known?.token ? run : undefined;
}
