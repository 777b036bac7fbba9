/** etcd's Lock service: a lock is held until its lease ends or it is released. */
import { codes, GrpcError } from "../errors.ts";
import { LockRequest, LockResponse, UnlockRequest, UnlockResponse } from "../messages/lease.ts";
import { unary, type Method } from "../server/method.ts";
import { asked, optionsOf } from "../server/asking.ts";
import type { Context } from "./context.ts";
import { requireKey, takeTurn } from "./turns.ts";

export function lockMethods(context: Context): readonly Method[] {
  return [
    unary("/v3lockpb.Lock/Lock", ["/v3/lock/lock"], LockRequest, LockResponse, async (request, call) => {
      const turn = await takeTurn(context, request, call);
      if (turn === undefined) throw new GrpcError(codes.unknown, "mutex: session is expired");
      return { header: context.header(turn.revision), key: turn.key };
    }),
    unary("/v3lockpb.Lock/Unlock", ["/v3/lock/unlock"], UnlockRequest, UnlockResponse, async ({ key }, call) => {
      await requireKey(context, key, call);
      const transaction = { compare: [], success: [{ kind: "delete", key } as const], failure: [] };
      return {
        header: context.header((await asked(context.storeFor(call).transact(transaction, optionsOf(call)))).revision),
      };
    }),
  ];
}
