/** The forms of etcd's values. Each is read from a text, and is undefined if the text has another form. */
import { readPlace, type Place } from "@synod/transports/internal/network";
import { getCiphers } from "node:tls";
import { readBoolean } from "./flags.ts";

export interface Form<Value> {
  readonly expected: string;
  readonly read: (text: string) => Value | undefined;
}

export interface Url extends Place {
  readonly text: string;
  readonly isPlain: boolean;
}

export const anyText: Form<string> = { expected: "a text", read: (text) => text };
export const yesOrNo: Form<boolean> = { expected: "true or false", read: readBoolean };

export function oneOf<const Word extends string>(...words: readonly Word[]): Form<Word> {
  return { expected: words.join(" or "), read: (text) => words.find((word) => word === text) };
}

export function wholeNumber(min: number): Form<number> {
  return {
    expected: min === -Infinity ? "a whole number" : `a whole number of at least ${min}`,
    read(text) {
      const number = Number(text.replaceAll("_", ""));
      return /^-?\d+(_\d+)*$/.test(text) && number >= min ? number : undefined;
    },
  };
}

const unitsMs: Readonly<Record<string, number>> = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1e3, m: 6e4, h: 3.6e6 };

/** A duration as Go writes it, in milliseconds. */
export const duration: Form<number> = {
  expected: "a duration such as 5s or 1h30m",
  read(text) {
    const parts = [...text.matchAll(/(\d+\.?\d*|\.\d+)(ns|us|µs|ms|s|m|h)/g)];
    if (text !== "0" && parts.map(([part]) => part).join("") !== text) return undefined;
    return parts.reduce((sum, [, count, unit = ""]) => sum + Number(count) * (unitsMs[unit] ?? 0), 0);
  },
};

export const hoursOrDuration: Form<number> = {
  expected: "a number of hours, or a duration such as 30m",
  read: (text) => duration.read(/^\d+$/.test(text) ? `${text}h` : text),
};

function listOf<Item>(expected: string, read: (text: string) => Item | undefined): Form<readonly [Item, ...Item[]]> {
  return {
    expected,
    read(text) {
      const items = new Set(text.split(",").map((each) => each.trim()));
      items.delete("");
      const [first, ...others] = Array.from(items, (each) => read(each));
      return first !== undefined && others.every((each) => each !== undefined) ? [first, ...others] : undefined;
    },
  };
}

function readUrl(typed: string): Url | undefined {
  const text = typed.replace(/^\w+:/, (scheme) => scheme.toLowerCase());
  const [, scheme, address] = /^(https?):\/\/([^/?#@]+)$/.exec(text) ?? [];
  const place = readPlace(address?.toLowerCase().replace(/^:/, "[::]:"));
  return place && { ...place, text, isPlain: scheme === "http" };
}

export const urls = listOf("URLs such as http://10.0.0.1:2380, with http or https and a port", readUrl);

export const namedUrls = listOf("members such as a=http://10.0.0.1:2380,b=http://10.0.0.2:2380", (text) => {
  const [, name, address = ""] = /^([^=]*)=(.*)$/.exec(text) ?? [];
  const url = readUrl(address);
  return name === undefined || url === undefined ? undefined : { name, url };
});

/** Go uses the names of IANA. OpenSSL uses them only for TLS 1.3. */
export const cipherSuites = listOf("cipher suites with GCM or ChaCha20, such as TLS_AES_128_GCM_SHA256", (text) => {
  const name = !text.includes("_WITH_")
    ? text
    : text
        .replace(/^TLS_(RSA_WITH_)?/, "")
        .replace("_WITH", "")
        .replace(/AES_(\d+)/, "AES$1")
        .replace("POLY1305_SHA256", "POLY1305")
        .replaceAll("_", "-");
  return /GCM|CHACHA20/.test(name) && getCiphers().includes(name.toLowerCase()) ? name : undefined;
});
