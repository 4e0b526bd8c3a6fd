// SPDX-License-Identifier: Apache-2.0

import type { Changes, KeyCalls, WatchedRange } from "../../api/key-queue.ts";
import type { Init, MethodDescriptor } from "../../api/message-codec.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { type Client, RpcError, WatchStream } from "../../client/index.ts";

/** The server has ended a watch. */
export class LostWatcher extends Error {
  override readonly name = "LostWatcher";
}

/** The calls of a queue over a client, until a signal ends them. */
export class ClientKeys implements KeyCalls {
  readonly #client: Client;
  readonly #signal: AbortSignal | undefined;

  constructor(client: Client, signal?: AbortSignal) {
    this.#client = client;
    this.#signal = signal;
  }

  /** @throws {RpcError} */
  ask<Request, Answer>(
    method: MethodDescriptor<Request, Answer>,
    request: Init<Request>,
  ): Promise<Answer> {
    const signal = this.#signal === undefined ? {} : { signal: this.#signal };
    return this.#client.call(method, request, { ...signal, repeatable: true });
  }

  /** @throws {RpcError | LostWatcher} */
  async *watch(createRequest: WatchedRange): AsyncGenerator<Changes> {
    const responses = new WatchStream(this.#client, { createRequest });
    for await (const response of until(this.#signal, responses)) {
      if (response.canceled) throw new LostWatcher("lost watcher waiting for delete");
      yield response;
    }
  }
}

/**
 * The items of an iteration, until the signal aborts.
 * @throws {RpcError} when it does
 */
async function* until<T>(
  signal: AbortSignal | undefined,
  items: AsyncIterable<T>,
): AsyncGenerator<T> {
  const stopped = Promise.withResolvers<never>();
  const stop = (): void => stopped.reject(new RpcError(GrpcCode.canceled, "context canceled"));
  stopped.promise.catch(() => {});
  signal?.addEventListener("abort", stop);
  if (signal?.aborted) stop();
  const iterator = items[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await Promise.race([stopped.promise, iterator.next()]);
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    signal?.removeEventListener("abort", stop);
    // Not awaited: an iteration that waits for its server ends with the client.
    void iterator.return?.();
  }
}
