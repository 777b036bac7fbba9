/** Calls of the JSON gateway, for tests of accounts and locks. */

export interface JsonAnswer {
  readonly error?: string;
  readonly token?: string;
  readonly header?: { readonly revision?: string };
  readonly [field: string]: unknown;
}

export type Served = { readonly port: number };

export const base64 = (text: string): string => Buffer.from(text).toString("base64");

export async function post({ port }: Served, route: string, body: object = {}, token?: string): Promise<JsonAnswer> {
  const headers = token === undefined ? {} : { authorization: token };
  const answer = await fetch(`http://127.0.0.1:${port}/v3/${route}`, {
    method: "POST",
    headers,
    body: JSON.stringify(body),
  });
  return (await answer.json()) as JsonAnswer;
}

export const root = { name: "root", password: "secret" };

export async function login(server: Served, user = root): Promise<string> {
  const { token, error } = await post(server, "auth/authenticate", user);
  if (token === undefined) throw new Error(error);
  return token;
}

/** Resolves with a token of root. */
export async function enableLogins(server: Served): Promise<string> {
  await post(server, "auth/user/add", root);
  await post(server, "auth/role/add", { name: "root" });
  await post(server, "auth/user/grant", { user: "root", role: "root" });
  await post(server, "auth/enable");
  return login(server);
}

/** The error of a read; undefined if it is allowed. */
export async function readError(server: Served, token?: string): Promise<string | undefined> {
  return (await post(server, "kv/range", { key: base64("a") }, token)).error;
}

/** Passes the answers of a stream's `callJson` to `send` as objects. */
export const parsing = (send: (answer: unknown) => Promise<void> | undefined) => (pieces: Iterable<Buffer>) =>
  send(JSON.parse(Buffer.concat([...pieces]).toString()));
