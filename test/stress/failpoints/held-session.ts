// SPDX-License-Identifier: Apache-2.0

import type { ServerWatchSession } from "../../../src/server/grpc/watch/server-watch-session.ts";

type Call = ServerWatchSession["call"];

/** A call whose messages wait, one behind the other, as long as `delayMs` says for each. */
class HeldCall {
  readonly #call: Call;
  readonly #delayMs: () => number;
  readonly #drained: () => void;
  readonly #held: Uint8Array[] = [];

  constructor(call: Call, delayMs: () => number, drained: () => void) {
    this.#call = call;
    this.#delayMs = delayMs;
    this.#drained = drained;
  }

  /** Later events stay in the store meanwhile, as behind a slow client. */
  get bufferedBytes(): number {
    return this.#held.length > 0 ? Number.POSITIVE_INFINITY : this.#call.bufferedBytes;
  }

  write(message: Uint8Array): boolean {
    const waitsMs = this.#held.length > 0 ? 0 : this.#delayMs();
    if (waitsMs === 0 && this.#held.length === 0) return this.#call.write(message);
    this.#held.push(Uint8Array.from(message));
    if (waitsMs > 0) setTimeout(this.#release, waitsMs);
    return false;
  }

  readonly #release = (): void => {
    for (;;) {
      const message = this.#held.shift();
      if (message !== undefined) this.#call.write(message);
      if (this.#held.length === 0) return this.#drained();
      const waitsMs = this.#delayMs();
      if (waitsMs > 0) return void setTimeout(this.#release, waitsMs);
    }
  };
}

/** Lets the answers of a watch stream wait without holding any other stream. */
export function heldSession<Session>(session: Session, delayMs: () => number): Session {
  const { call, onDrain } = session as ServerWatchSession;
  const held = new HeldCall(call, delayMs, () => onDrain.call(session as ServerWatchSession));
  const replaced = new Proxy(call, {
    get: (target, name) => {
      if (name === "write") return held.write.bind(held);
      if (name === "bufferedBytes") return held.bufferedBytes;
      // Messages in parts would pass the others.
      if (name === "writeShared" || name === "lend") return undefined;
      const value: unknown = Reflect.get(target, name, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
  return Object.assign(session as object, { call: replaced }) as Session;
}
