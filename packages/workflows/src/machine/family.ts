/**
 * The tree that a cancel goes through. Each child has a slot under its parent. A run that ends leaves the tree: its only child takes
 * its slot, and a stub stays for several. So a chain of runs that start each other costs one row, however long it is, and no link breaks
 * when an ended run is forgotten.
 */
import type { RunName } from "./history.ts";
import type { ChildSlot, FamilyMember, StoredRun, WorkflowTables } from "./tables.ts";

interface Family {
  readonly tables: WorkflowTables;
  open(name: RunName): { readonly run: StoredRun } | undefined;
}

export function addChild(tables: WorkflowTables, parent: StoredRun, child: StoredRun): void {
  child.parent = { workflow: parent.queue, id: parent.id, token: parent.token };
  if (child.state === "completed" || child.state === "cancelled") return;
  const slot = (parent.children = (parent.children ?? 0) + 1);
  tables.children.put({ token: parent.token, slot, relative: child.token, workflow: child.queue, id: child.id });
  child.above = parent.token;
  child.slot = slot;
}

/** The run has ended for good. */
export function leaveFamily(family: Family, run: StoredRun): void {
  if (run.above === undefined && run.children === undefined) return;
  const { token, above, slot, passesCancel } = run;
  run.above = undefined;
  run.slot = undefined;
  run.children = undefined;
  let member: FamilyMember | undefined = { token, above, slot, passesCancel };
  while (member !== undefined) member = dissolve(family, member);
}

/** Returns the stub above it, if that has lost a child. */
function dissolve(family: Family, member: FamilyMember): FamilyMember | undefined {
  const { children, stubs } = family.tables;
  const { token, above, slot = 0 } = member;
  const [first, second] = children.rows([token]).take(2);
  // A cancel that is on its way would not find a child that has moved.
  if (first !== undefined && (second !== undefined || member.passesCancel === true)) {
    stubs.put(member);
    if (above !== undefined) children.put({ token: above, slot, relative: token });
    return undefined;
  }
  stubs.delete(token);
  if (first !== undefined) moveUp(family, first, member);
  if (first !== undefined || above === undefined) return undefined;
  children.delete([above, slot]);
  return stubs.get(above);
}

function moveUp(family: Family, child: ChildSlot, { above, slot = 0 }: FamilyMember): void {
  const { children, stubs } = family.tables;
  const { relative, workflow, id = "" } = child;
  children.delete([child.token, child.slot]);
  if (above !== undefined) children.put({ ...child, token: above, slot });
  if (workflow === undefined) stubs.update(relative, { above, slot });
  else Object.assign(family.open({ workflow, id })?.run ?? {}, { above, slot });
}
