/** The way out for an operator whose accounts are unreadable, or who has lost the password of root. */
import { storeOf, type EtcdStore } from "../store.ts";
import { decodeAccounts, encodeAccounts } from "./accounts-format.ts";
import { addRole, addUser, enable, grantRole, noAccounts, root, type Accounts } from "./accounts.ts";
import { explained } from "./known-accounts.ts";
import { Passwords } from "./passwords.ts";

export interface ResetOptions {
  /** The password of root, who is then the only user. Without it, logins are off. */
  readonly rootPassword: string | undefined;
  /** Also replaces accounts that can be read. */
  readonly force?: boolean;
}

/** Replaces all users and roles, and so ends all tokens. The client of the store needs the permission `administer`. */
export async function resetAccounts(client: EtcdStore, { rootPassword, force = false }: ResetOptions): Promise<void> {
  const hashed = rootPassword === undefined ? undefined : await hashOf(rootPassword);
  const store = storeOf(client);
  const seen = await store.accounts().catch(explained);
  const readable = decodeAccounts(seen.bytes);
  if (readable !== undefined && !force) {
    throw new Error("the users and roles can be read, so nothing was changed: to delete them anyway, add --force");
  }
  const empty: Accounts = { ...noAccounts, revision: (readable ?? noAccounts).revision + 1 };
  const accounts =
    hashed === undefined ? empty : enable(grantRole(addRole(addUser(empty, root, hashed), root), root, root));
  if (!(await store.writeAccounts(seen.version, encodeAccounts(accounts))).isWritten) {
    throw new Error("the users and roles have just changed, so nothing was replaced: try again");
  }
}

async function hashOf(password: string): Promise<string> {
  if (password === "") throw new RangeError("the password of root is empty");
  const passwords = new Passwords();
  try {
    return await passwords.hash(password);
  } finally {
    passwords.close();
  }
}
