// SPDX-License-Identifier: Apache-2.0

import type { EndpointAddresses } from "./endpoint-addresses.ts";
import type { MonitoredLink } from "./monitored-link.ts";
import type { LinkEvents } from "./transport.ts";

/** A link that has not passed its health check after this many ticks is closed. */
const TRIAL_TICKS_MAX = 4;
/** The pause between trials grows by a tick after every second one, up to this. */
const PAUSE_TICKS_MAX = 10;

export interface MemberSearchOptions {
  readonly addresses: EndpointAddresses;
  dial(events: LinkEvents): MonitoredLink;
  /** The link has reached a healthy member, and now belongs to the caller. */
  onFound(link: MonitoredLink): void;
}

/**
 * Looks for a healthy member behind an endpoint whose current member cannot serve: a name may have
 * other addresses, and a load balancer may choose another member for a new connection.
 */
export class MemberSearch {
  readonly #options: MemberSearchOptions;
  #trial: MonitoredLink | undefined;
  #trials = 0;
  #ticksLeft = 0;

  constructor(options: MemberSearchOptions) {
    this.#options = options;
  }

  get isDialling(): boolean {
    return this.#trial?.hasSocket === false;
  }

  tick(): void {
    if (--this.#ticksLeft > 0) return;
    if (this.#trial !== undefined) return this.cancelTrial();
    this.#trials++;
    // Later trials get longer, so that one succeeds on a slow network too.
    this.#ticksLeft = TRIAL_TICKS_MAX + this.#pauseTicks - 1;
    const link: MonitoredLink = this.#options.dial({
      onReady: () => link.probe(() => this.#checked(link)),
      onEnd: () => {
        if (this.#trial === link) this.cancelTrial();
      },
    });
    this.#trial = link;
  }

  get #pauseTicks(): number {
    return Math.min(Math.ceil(this.#trials / 2), PAUSE_TICKS_MAX);
  }

  #checked(link: MonitoredLink): void {
    if (this.#trial !== link) return;
    if (!link.isConfirmed) return this.cancelTrial();
    this.#trial = undefined;
    this.stop();
    this.#options.onFound(link);
  }

  cancelTrial(): void {
    const trial = this.#trial;
    if (trial === undefined) return;
    this.#trial = undefined;
    this.#ticksLeft = this.#pauseTicks;
    this.#options.addresses.avoid(trial.remoteAddress);
    trial.destroy();
  }

  stop(): void {
    this.cancelTrial();
    this.#trials = 0;
    this.#ticksLeft = 0;
  }
}
