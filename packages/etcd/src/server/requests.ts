/** The requests of a stream. They are passed to a function, because an async iterator would cost a short stream more than its call. */
import { codes, GrpcError } from "../errors.ts";

/** Takes a request. If the next one must wait, returns a promise that resolves when it can be taken. */
export type Take<Request> = (request: Request) => Promise<void> | undefined;

/** Passes each request to `take`. Resolves after the last one, and rejects if the stream or `take` fails. Call it only once. */
export type Requests<Request> = (take: Take<Request>) => Promise<void>;

export function mapped<From, To>(requests: Requests<From>, map: (request: From) => To): Requests<To> {
  return (take) => requests((request) => take(map(request)));
}

export function requestsOf<Request>(all: AsyncIterable<Request>): Requests<Request> {
  return async (take) => {
    for await (const request of all) await take(request);
  };
}

/** The only request of a call whose answer is a stream. Further ones are dropped; unread, they would hide that the client has left. */
export function firstOf<Request>(requests: Requests<Request>): Promise<Request> {
  return new Promise((resolve, reject) => {
    const takeOne = (request: Request): undefined => void resolve(request);
    requests(takeOne).then(() => reject(new GrpcError(codes.internal, "the call has no request")), reject);
  });
}
