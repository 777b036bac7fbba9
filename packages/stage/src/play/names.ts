/**
 * The names of roles in sentences.
 */

/** Roles that have another name in some protocols, or whose own name is not clear enough. */
const otherNames: Readonly<Partial<Record<string, Readonly<Partial<Record<string, string>>>>>> = {
  lock: { "server 1": "lock service", "server 2": "storage" },
  derecho: { learner: "member" },
};

/** The name of a role, or of a kind of role, in a protocol: for example, `member 2` for `learner 2` of Derecho. */
export function nameOf(protocol: string, name: string): string {
  const [role = "", ...node] = name.split(" ");
  const names = otherNames[protocol];
  return names?.[name] ?? [names?.[role] ?? role.replace("-", " "), ...node].join(" ");
}

/** `acceptors 1, 2 and 3`, or `acceptors 1 to 4`; each once. */
export function namesOf(names: readonly string[], last = "and"): string {
  const roles = new Map<string, number[]>();
  for (const name of names) {
    const [, role = name, node = ""] = /^(.*) (\d+)$/.exec(name) ?? [];
    roles.set(role, [...(roles.get(role) ?? []), Number(node)]);
  }
  const parts = [...roles].map(
    ([role, nodes]) => `${role}${new Set(nodes).size === 1 ? "" : "s"} ${numbersOf(nodes, last)}`,
  );
  return listOf(parts, last);
}

/** A sequence of this many numbers is shortened to the first and the last one. */
const manyNumbers = 4;

/** `1, 2 and 3`, or `1 to 4`; each once. */
export function numbersOf(numbers: readonly number[], last = "and"): string {
  const inOrder = [...new Set(numbers)].sort((one, other) => one - other);
  const first = inOrder[0] ?? 0;
  const end = inOrder.at(-1) ?? 0;
  const areInRow = end - first === inOrder.length - 1;
  return areInRow && inOrder.length >= manyNumbers ? `${first} to ${end}` : listOf(inOrder.map(String), last);
}

export function listOf(words: readonly string[], last = "and"): string {
  return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} ${last} ${words.at(-1)}`;
}

export function capital(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1);
}

/** Names the slot; empty for protocols without a log. */
export const inSlot = ({ slot }: { readonly slot: number }): string => (slot === 0 ? "" : ` in slot ${slot}`);
