/** etcd's Lock service: a lock is held until its lease ends or it is released. */
import { codes, GrpcError } from "../errors.ts";
import { LockRequest, LockResponse, UnlockRequest, UnlockResponse } from "../messages/lease.ts";
import { unary, type Method } from "../server/method.ts";
import { asked, optionsOf } from "./asking.ts";
import type { Backing } from "./backing.ts";
import { storeForKey, takeTurn } from "./turns.ts";

export function lockMethods(backing: Backing): readonly Method[] {
  return [
    unary("/v3lockpb.Lock/Lock", ["/v3/lock/lock"], LockRequest, LockResponse, async (request, call) => {
      const turn = await takeTurn(backing, request, call);
      if (turn === undefined) throw new GrpcError(codes.unknown, "mutex: session is expired");
      return { header: backing.header(turn.revision), key: turn.key };
    }),
    unary("/v3lockpb.Lock/Unlock", ["/v3/lock/unlock"], UnlockRequest, UnlockResponse, async ({ key }, call) => {
      const store = await storeForKey(backing, key, call);
      const transaction = { compare: [], success: [{ kind: "delete", key } as const], failure: [] };
      return { header: backing.header((await asked(store.transact(transaction, optionsOf(call)))).revision) };
    }),
  ];
}
