// SPDX-License-Identifier: Apache-2.0

import type { LookupAddress } from "node:dns";

/** Addresses whose last attempt is remembered, and that one round tries. */
const REMEMBERED_MAX = 32;
/** Errors with which DNS says that a name has no address; any other one may be a timeout. */
const NEGATIVE_ANSWERS: ReadonlySet<unknown> = new Set(["ENOTFOUND", "ENODATA"]);

/** The addresses behind the name of an endpoint, which may be those of several members. */
export class EndpointAddresses {
  /** The addresses that were dialled, the least recent first. */
  readonly #dialled: string[] = [];
  /** How many addresses the last lookup returned. */
  #count = 0;
  #triedInRound = 0;
  /** Whether the last answered lookup returned more than one address. */
  hasSeveral = false;
  #isLookupUnanswered = false;

  /** Whether the current round of attempts has not reached every address. */
  get hasUntried(): boolean {
    return this.#triedInRound < Math.min(this.#count, REMEMBERED_MAX);
  }

  endRound(): void {
    this.#count = 0;
    this.#triedInRound = 0;
  }

  /**
   * The address of a host that was dialled least recently.
   * @param signal aborts when the dial is over
   */
  async next(host: string, isAwaited: boolean, signal: AbortSignal): Promise<LookupAddress> {
    this.#count = 0;
    const found = await this.#find(host, isAwaited, signal);
    signal.throwIfAborted();
    const rank = ({ address }: LookupAddress): number => this.#dialled.indexOf(address);
    const next = found.reduce((best, each) => (rank(each) < rank(best) ? each : best));
    if (rank(next) >= 0) this.#dialled.splice(rank(next), 1);
    if (this.#dialled.push(next.address) > REMEMBERED_MAX) this.#dialled.shift();
    this.#count = found.length;
    this.hasSeveral = found.length > 1;
    this.#triedInRound++;
    return next;
  }

  /**
   * A lookup of the system cannot be canceled and keeps the process alive, so an unanswered one is
   * repeated only for a waiting call.
   */
  async #find(host: string, isAwaited: boolean, signal: AbortSignal): Promise<LookupAddress[]> {
    // Endpoints with addresses do not load this.
    const { addressesOf, directAddressesOf } = await import("../platform/name-resolver.ts");
    const isDirect = this.#isLookupUnanswered && !isAwaited;
    this.#isLookupUnanswered = true;
    try {
      const found = await (isDirect ? directAddressesOf(host, signal) : addressesOf(host));
      this.#isLookupUnanswered = false;
      return found;
    } catch (error) {
      this.#isLookupUnanswered = !NEGATIVE_ANSWERS.has((error as NodeJS.ErrnoException).code);
      // As for a lookup of the system, callers see that the name was not resolved.
      throw isDirect ? new Error(`getaddrinfo EAI_AGAIN ${host}`, { cause: error }) : error;
    }
  }
}
