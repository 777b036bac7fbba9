import { showPlace, type Place } from "@synod/transports/internal/network";

/** Explains why the address for clients of etcd cannot be used, and what to do. */
export function refusalOf(place: Place, failure: unknown, flag = "--etcd"): string {
  const { code, message } = Object(failure) as { readonly code?: string; readonly message?: string };
  const where = showPlace(place);
  if (code === "EADDRINUSE")
    return `${flag}: ${where} is in use, perhaps by etcd; stop that program, or name another port`;
  return `${flag}: ${where} cannot be listened on: ${message ?? String(failure)}`;
}
