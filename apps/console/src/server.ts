/** The requests to the server of the console. */
import type { Actions, AnswerTo, Refusal, Views } from "@synod/cli/console-api";
import { addressOf, token, type Parameters } from "./address.ts";

export interface Trouble {
  readonly title: string;
  readonly detail: string;
}

export type Answer<Data> = { readonly data: Data } | { readonly trouble: Trouble };

export function read<View extends keyof Views>(
  view: View,
  parameters: Parameters,
  signal: AbortSignal,
): Promise<Answer<Views[View]>> {
  return request(addressOf(view, parameters), { signal });
}

export function act<Action extends keyof Actions>(
  action: Action,
  input: Actions[Action],
  signal: AbortSignal | null = null,
): Promise<Answer<AnswerTo<Action>>> {
  return request(action, { method: "POST", body: JSON.stringify(input), signal });
}

export const noAnswer = "The cluster does not answer";

const titles: Readonly<Record<number, string>> = { 401: "This page needs its link", 503: noAnswer };

async function request<Data>(path: string, init: RequestInit): Promise<Answer<Data>> {
  try {
    const response = await fetch(`/api/${path}`, { ...init, headers: { authorization: `Bearer ${token.peek()}` } });
    if (response.ok) return { data: await response.json() };
    const { error }: Refusal = await response.json();
    return { trouble: { title: titles[response.status] ?? "The request was refused", detail: error } };
  } catch (failure) {
    const detail = `If synod console has ended, start it again, and open its new link (${String(failure)}).`;
    return { trouble: { title: "The server of the console does not answer", detail } };
  }
}
