/** The address of a view is `#VIEW?PARAMETERS`. The link that the server prints is `#token=TOKEN`. */
import { signal } from "@preact/signals";
import { changePlace } from "./place.ts";

export type Parameters = Readonly<Record<string, string | undefined>>;

export const address = signal("");

/** Browsers keep it for this host and port only, so that reloading and further tabs work. */
export const token = signal(localStorage.getItem("token") ?? "");

export function followAddress(): void {
  const read = (): void => {
    const [, given] = /^#token=([\w-]+)$/.exec(location.hash) ?? [];
    if (given !== undefined) {
      localStorage.setItem("token", (token.value = given));
      // An address can then be copied or shown without the token.
      history.replaceState(null, "", "#nodes");
    }
    changePlace();
    address.value = location.hash.slice(1) || "nodes";
  };
  addEventListener("hashchange", read);
  read();
}

export function addressOf(view: string, parameters: Parameters = {}): string {
  const given = Object.entries(parameters).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]]));
  return given.length === 0 ? view : `${view}?${new URLSearchParams(given)}`;
}

export function linkTo(view: string, parameters?: Parameters): string {
  return `#${addressOf(view, parameters)}`;
}

export function partsOf(whole: string): { readonly view: string; readonly parameters: Parameters } {
  const [view = "", ...query] = whole.split("?");
  return { view, parameters: Object.fromEntries(new URLSearchParams(query.join("?"))) };
}
