// SPDX-License-Identifier: Apache-2.0

import type { LookupAddress } from "node:dns";

/** Addresses that are remembered as unusable. */
const AVOIDED_MAX = 32;
/** Errors with which DNS says that a name has no address; any other one may be a timeout. */
const NEGATIVE_ANSWERS: ReadonlySet<unknown> = new Set(["ENOTFOUND", "ENODATA"]);

/** The addresses behind the name of an endpoint, which may be those of several members. */
export class EndpointAddresses {
  /** Oldest first. */
  readonly #avoided: string[] = [];
  #isLookupUnanswered = false;

  /** Later dials try this address last. */
  avoid(address: string | undefined): void {
    if (address === undefined) return;
    const at = this.#avoided.indexOf(address);
    if (at >= 0) this.#avoided.splice(at, 1);
    if (this.#avoided.push(address) > AVOIDED_MAX) this.#avoided.shift();
  }

  /**
   * The addresses of a host, in the order in which to try them. A lookup of the system cannot be
   * canceled and keeps the process alive, so an unanswered one is repeated only for a waiting call.
   * @param signal aborts when the dial is over
   */
  async find(host: string, isAwaited: boolean, signal: AbortSignal): Promise<LookupAddress[]> {
    // Endpoints with addresses do not load this.
    const { addressesOf, directAddressesOf } = await import("../platform/name-resolver.ts");
    const isDirect = this.#isLookupUnanswered && !isAwaited;
    this.#isLookupUnanswered = true;
    try {
      const found = await (isDirect ? directAddressesOf(host, signal) : addressesOf(host));
      this.#isLookupUnanswered = false;
      const rank = ({ address }: LookupAddress): number => this.#avoided.indexOf(address);
      return found.toSorted((one, other) => rank(one) - rank(other));
    } catch (error) {
      this.#isLookupUnanswered = !NEGATIVE_ANSWERS.has((error as NodeJS.ErrnoException).code);
      // As for a lookup of the system, callers see that the name was not resolved.
      throw isDirect ? new Error(`getaddrinfo EAI_AGAIN ${host}`, { cause: error }) : error;
    }
  }
}
