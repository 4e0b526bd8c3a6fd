// SPDX-License-Identifier: Apache-2.0

/** A server behind the gateway. Lower priorities are used first. */
export interface Remote {
  readonly address: string;
  readonly priority: number;
  readonly weight: number;
}

interface Known extends Remote {
  downSinceMs: number | undefined;
}

/**
 * Chooses the server for each connection: among the working servers with the best priority, by
 * weight, or round robin without weights. A failed server gets no clients until it is reported as
 * up. Only if none works do clients try those that have failed at least `retryMs` ago.
 */
export class Remotes {
  readonly #known: readonly Known[];
  readonly retryMs: number;
  readonly #random: () => number;
  #turn = 0;

  /** `random` returns a number from 0 up to, but excluding, 1. */
  constructor(remotes: readonly Remote[], retryMs: number, random: () => number) {
    this.#known = remotes.map((remote) => ({ ...remote, downSinceMs: undefined }));
    this.retryMs = retryMs;
    this.#random = random;
  }

  /** Undefined if all have failed and no retry is due. */
  pick(nowMs: number): Remote | undefined {
    const isAnyUp = this.#known.some(({ downSinceMs }) => downSinceMs === undefined);
    const working = this.#known.filter(
      ({ downSinceMs }) =>
        downSinceMs === undefined || (!isAnyUp && nowMs - downSinceMs >= this.retryMs),
    );
    const best = Math.min(...working.map(({ priority }) => priority));
    const equal = working.filter(({ priority }) => priority === best);
    const total = equal.reduce((sum, { weight }) => sum + weight, 0);
    if (total === 0) return equal[this.#turn++ % equal.length];
    let left = this.#random() * total;
    return equal.find(({ weight }) => {
      left -= weight;
      return left < 0;
    });
  }

  /** Called after each client's attempt to connect, and a successful probe. True if the server's state has changed. */
  report(address: string, isUp: boolean, nowMs: number): boolean {
    const remote = this.#known.find((known) => known.address === address);
    if (remote === undefined) return false;
    const wasUp = remote.downSinceMs === undefined;
    remote.downSinceMs = isUp ? undefined : nowMs;
    return wasUp !== isUp;
  }

  get size(): number {
    return this.#known.length;
  }
}
