import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { expect, test, vi } from "vitest";
import { Trust } from "../src/network/trust.ts";

test("with a revocation list, an authority counts between its dates, whenever it was loaded", () => {
  // A root signs its own certificate, so it serves as a holder, too.
  const [authority = ""] = rootCertificates;
  const { validFrom, validTo } = new X509Certificate(authority);
  const trust = new Trust({ authority, crl: new Map() });
  using now = vi.spyOn(Date, "now");
  const countsAt = (time: number): boolean => {
    now.mockReturnValue(time);
    return trust.objectionTo([new X509Certificate(authority)]) === undefined;
  };
  const from = Date.parse(validFrom);
  const to = Date.parse(validTo);
  expect([from - 1, from, to, to + 1].map(countsAt)).toEqual([false, true, true, false]);
});
