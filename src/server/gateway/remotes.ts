// SPDX-License-Identifier: Apache-2.0

/** A server behind the gateway. Lower priorities are used first. */
export interface Remote {
  readonly address: string;
  readonly priority: number;
  readonly weight: number;
}

interface Known extends Remote {
  isUp: boolean;
}

/**
 * Chooses the server for each connection: among the working servers with the best priority, by
 * weight, or round robin without weights. A failed server gets no clients until it is reported as
 * up, unless none works: it may have returned since the last probe.
 */
export class Remotes {
  readonly #known: readonly Known[];
  readonly retryMs: number;
  readonly #random: () => number;
  #turn = 0;

  /** `random` returns a number from 0 up to, but excluding, 1. */
  constructor(remotes: readonly Remote[], retryMs: number, random: () => number) {
    this.#known = remotes.map((remote) => ({ ...remote, isUp: true }));
    this.retryMs = retryMs;
    this.#random = random;
  }

  /** Undefined if the client has tried all addresses. */
  pick(tried: readonly string[]): Remote | undefined {
    const untried = this.#known.filter(({ address }) => !tried.includes(address));
    const working = untried.some(({ isUp }) => isUp) ? untried.filter(({ isUp }) => isUp) : untried;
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
  report(address: string, isUp: boolean): boolean {
    const remote = this.#known.find((known) => known.address === address);
    if (remote === undefined) return false;
    const wasUp = remote.isUp;
    remote.isUp = isUp;
    return wasUp !== isUp;
  }
}
