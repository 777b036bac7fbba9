/** Turns logins on, and checks that users can do what they may and no more. */
import { wait } from "../../until.ts";
import { deadlineMs, EtcdClient, logIn, passwordOf } from "../client/client.ts";
import { CallFailed, Connection } from "../client/connection.ts";
import type { Fields } from "../client/protobuf.ts";
import { resultOf } from "../client/results.ts";
import { judgedKeys } from "../history.ts";
import { count } from "../recorder.ts";
import type { EtcdContext } from "./context.ts";

const auth = "etcdserverpb.Auth";
const permissions = { reader: 0, writer: 2 } as const;
/** Passwords cost much processor time. */
const maxPauseMs = 10_000;

/** Adds the users `root` and `writer`, and the role `reader`. */
export async function enableLogins(connection: Connection): Promise<void> {
  const call = (method: string, request: Fields) =>
    connection.call(`${auth}/${method}`, request, { deadlineMs: 60_000 });
  for (const role of ["root", ...Object.keys(permissions)]) await call("RoleAdd", { 1: role });
  for (const [role, type] of Object.entries(permissions)) {
    await call("RoleGrantPermission", { 1: role, 2: { 1: type, 2: judgedKeys.key, 3: judgedKeys.end } });
  }
  for (const user of ["root", "writer"]) {
    await call("UserAdd", { 1: user, 2: passwordOf(user) });
    await call("UserGrantRole", { 1: user, 2: user });
  }
  await call("AuthEnable", {});
}

/** If a fault interrupts the steps of one user, the next user begins, because the state of the first is unknown. */
export async function useLogins(context: EtcdContext): Promise<void> {
  const { servers, randomness, recorder, last } = context;
  using root = new EtcdClient(context, "root");
  const giveUp = (failure: unknown): Promise<void> => {
    if (resultOf(failure).kind === "refused") throw failure;
    return root.moveOn();
  };
  for (let number = 1; !last.aborted; number++) {
    const user = `user${number}`;
    try {
      await root.call(`${auth}/UserAdd`, { 1: user, 2: passwordOf(user) });
    } catch (failure) {
      await giveUp(failure);
      continue;
    }
    try {
      await root.call(`${auth}/UserGrantRole`, { 1: user, 2: "reader" });
      await tryUser(user, root, await Connection.open(randomness.pick(servers.addresses()), servers.tls));
      count(recorder.tally.answered, "login");
    } catch (failure) {
      await giveUp(failure);
    }
    await root.call(`${auth}/UserDelete`, { 1: user }).catch(giveUp);
    await wait(randomness.integer(0, maxPauseMs), last);
  }
}

/** The user's node is usually not the one at which root changes the user. A login makes it read the newest accounts. */
async function tryUser(user: string, root: EtcdClient, connection: Connection): Promise<void> {
  using _ = { [Symbol.dispose]: () => connection.close() };
  const token = await logIn(connection, user);
  const use = (method: string, key: string) =>
    connection.call(`etcdserverpb.KV/${method}`, { 1: key }, { deadlineMs, token });
  await use("Range", judgedKeys.key);
  await requireRefusal(use("Put", judgedKeys.key), "permission denied", `${user} may only read, but has written`);
  await requireRefusal(use("Range", judgedKeys.end), "permission denied", `${user} has read a key outside its role`);
  await root.call(`${auth}/UserChangePassword`, { 1: user, 2: "another password" });
  await requireRefusal(logIn(connection, user), "authentication failed", `${user} has logged in with its old password`);
  await requireRefusal(
    use("Range", judgedKeys.key),
    "invalid auth token",
    `the token of ${user} outlasts its password`,
  );
}

async function requireRefusal(call: Promise<unknown>, error: string, otherwise: string): Promise<void> {
  try {
    await call;
  } catch (failure) {
    if (failure instanceof CallFailed && failure.message.includes(error)) return;
    throw failure;
  }
  throw new Error(otherwise);
}
