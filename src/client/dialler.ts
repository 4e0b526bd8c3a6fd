// SPDX-License-Identifier: Apache-2.0
//
// Finds a link for one endpoint. An endpoint is not a member: a name has several addresses, and a load
// balancer chooses a member for each connection, also one that accepts it and never responds. A
// timeout cannot tell such a member from a slow network. So attempts overlap: each goes to one
// address, the next one starts while earlier ones still wait, and the first that succeeds is kept.
// The invariants are in ADR 57.

import { timerDelay } from "../base/timer-delay.ts";
import { isDialProblem } from "./dial-error.ts";
import { EndpointAddresses } from "./endpoint-addresses.ts";
import { MonitoredLink } from "./monitored-link.ts";
import type { LookUp } from "./socket.ts";
import type { Link, LinkEvents } from "./transport.ts";

/** Attempts that wait at the same time. */
export const PENDING_MAX = 4;
/** gRPC's default for one attempt. */
const ATTEMPT_TIMEOUT_MS = 20_000;
/** Before an address that has not been tried yet, as in RFC 8305. */
const NEXT_ADDRESS_MS = 250;
/** While a lease is about to expire, this many attempts start at a fixed interval. */
const URGENT_ATTEMPTS = 12;
const URGENT_INTERVAL_MS = 400;
/** After more than this many links in a row that lasted less than `SHORT_LINK_MS`, each is followed by a pause. */
const SHORT_LINKS_MAX = 3;
const SHORT_LINK_MS = 250;

/** The first and the longest pause before the next attempt, in milliseconds. */
const PAUSES = {
  refused: [250, 3000],
  /** The member responded, but cannot serve. */
  unfit: [250, 5000],
  /** An earlier attempt still waits, and the client has no healthy link. */
  unanswered: [1000, 5000],
  /** An earlier attempt still waits, and another endpoint serves the client. */
  spare: [6000, ATTEMPT_TIMEOUT_MS],
} as const;
/** A pause has several timers, so that a blocked event loop is not mistaken for a silent server. */
const PAUSE_STEPS = 5;
const PAUSE_GROWTH = 1.6;
/** Each pause varies by this share, so that clients that failed together do not return together. */
const JITTER = 0.25;

export interface DiallerOptions {
  /** The least time that an attempt gets. */
  readonly dialTimeoutMs: number;
  open(lookUp: LookUp, events: LinkEvents): Link;
  /** Whether a completed handshake is not enough, and a link must also pass a health check. */
  needsCheck(): boolean;
  /** Whether the endpoint has a link, which only a healthy member may replace. */
  hasLink(): boolean;
  /** The link now belongs to the caller. */
  onFound(link: MonitoredLink): void;
  /** A link that was found accepts no more calls. */
  onLost(link: MonitoredLink): void;
  /** `isFailing` may have changed. */
  onChange(): void;
}

export interface Demand {
  /** Whether the client has no healthy link to any endpoint. */
  readonly isNeeded: boolean;
  /** Whether a call waits for the connection. */
  readonly isAwaited: boolean;
}

export class Dialler {
  /** Why the last attempts failed; empty after a success. */
  problem = "";
  /** An attempt has failed for every address, and the next one is not due. */
  isFailing = false;
  readonly #options: DiallerOptions;
  readonly #addresses = new EndpointAddresses();
  /** The attempts that wait, oldest first, with their timeouts. */
  readonly #pending = new Map<MonitoredLink, NodeJS.Timeout>();
  /** Undefined while no attempt may start. */
  #demand: Demand | undefined;
  /** Whether the next attempt was scheduled while another endpoint served the client. */
  #isNextSpare = false;
  #next: NodeJS.Timeout | undefined;
  /** Pauses since the last success, after a failure and after no response. */
  #pauses = { failed: 0, unanswered: 0 };
  #urgentAttempts = 0;
  #lastFound: { readonly link: MonitoredLink; readonly atMs: number } | undefined;
  #shortLinks = 0;
  /** Whether `problem` comes from a server that was reached since the last pause after a failure. */
  #hasServerProblem = false;

  constructor(options: DiallerOptions) {
    this.#options = options;
  }

  /** Whether an attempt still waits for TCP or TLS. */
  get isDialling(): boolean {
    return [...this.#pending.keys()].some(({ hasSocket }) => !hasSocket);
  }

  /** Makes attempts until one succeeds, or until `pause` or `stop`. */
  run(demand: Demand): void {
    const isNewlyNeeded = demand.isNeeded && this.#isNextSpare;
    this.#demand = demand;
    if (isNewlyNeeded) this.#pauses.unanswered = 0;
    if (this.#next === undefined || isNewlyNeeded) this.#attempt();
  }

  /** Shortens the pauses after attempts without a response, for a few seconds. */
  hurry(): void {
    const wasUrgent = this.#urgentAttempts > 0;
    this.#urgentAttempts = URGENT_ATTEMPTS;
    if (!wasUrgent && this.#pending.size > 0) this.#attemptAfter(URGENT_INTERVAL_MS);
  }

  /** Cancels the attempts that keep the process alive, and starts none until the next `run`. */
  pause(): void {
    this.#demand = undefined;
    if (!this.isDialling) return;
    for (const link of this.#pending.keys()) if (!link.hasSocket) this.#cancel(link);
    this.#clearNext();
  }

  stop(): void {
    for (const link of this.#pending.keys()) this.#cancel(link);
    this.#clearNext();
    this.#addresses.endRound();
    this.#demand = undefined;
    this.#pauses = { failed: 0, unanswered: 0 };
    this.#urgentAttempts = 0;
    this.#hasServerProblem = false;
  }

  #attempt(): void {
    this.#clearNext();
    if (this.#demand === undefined) return this.#options.onChange();
    const { isNeeded, isAwaited } = this.#demand;
    // The oldest attempt stays: on a slow network or a busy member, it is the closest to success.
    const [, second] = this.#pending.keys();
    if (second !== undefined && this.#pending.size >= PENDING_MAX) this.#cancel(second);
    this.#open(isAwaited);
    if (isNeeded && this.#urgentAttempts > 0) {
      this.#urgentAttempts--;
      return this.#attemptAfter(URGENT_INTERVAL_MS);
    }
    const count = this.#pauses.unanswered++;
    this.#attemptAfter(pauseMs(isNeeded ? "unanswered" : "spare", count));
    this.#isNextSpare = !isNeeded;
  }

  #open(isAwaited: boolean): void {
    const over = new AbortController();
    const lookUp: LookUp = async (host) => {
      const address = await this.#addresses.next(host, isAwaited, over.signal);
      if (this.#addresses.hasUntried && this.#pending.has(link)) {
        this.#pauses.unanswered = 0;
        this.#attemptAfter(NEXT_ADDRESS_MS);
      }
      return [address];
    };
    const events: LinkEvents = {
      onReady: () => {
        if (!this.#pending.has(link)) return;
        if (this.#options.needsCheck()) link.probe(() => this.#checked(link));
        else this.#found(link);
      },
      onEnd: (problem) => {
        if (this.#pending.has(link)) this.#failed(link, problem);
        else this.#lost(link);
      },
    };
    const link: MonitoredLink = new MonitoredLink(this.#options.open(lookUp, events), () =>
      over.abort(),
    );
    const timeoutMs = timerDelay(Math.max(this.#options.dialTimeoutMs, ATTEMPT_TIMEOUT_MS));
    const expire = (): void => {
      this.#cancel(link);
      if (this.#pending.size === 0) this.#attempt();
    };
    this.#pending.set(link, setTimeout(expire, timeoutMs).unref());
  }

  #checked(link: MonitoredLink): void {
    if (!this.#pending.has(link)) return;
    // A member that cannot serve is better than none: callers get its error, and it may recover.
    if (link.isConfirmed || !this.#options.hasLink()) this.#found(link);
    else this.#failed(link, undefined);
  }

  #found(link: MonitoredLink): void {
    clearTimeout(this.#pending.get(link));
    this.#pending.delete(link);
    this.stop();
    this.problem = "";
    this.#lastFound = { link, atMs: performance.now() };
    this.#options.onFound(link);
  }

  /** A proxy that is overloaded or shuts down may complete each handshake, and then send GOAWAY. */
  #lost(link: MonitoredLink): void {
    if (this.#lastFound?.link === link) {
      const isShort = performance.now() - this.#lastFound.atMs < SHORT_LINK_MS;
      this.#lastFound = undefined;
      this.#shortLinks = isShort ? this.#shortLinks + 1 : 0;
      if (this.#shortLinks > SHORT_LINKS_MAX) this.#attemptAfter(SHORT_LINK_MS);
    }
    this.#options.onLost(link);
  }

  /** @param problem undefined if the member responded, but cannot serve */
  #failed(link: MonitoredLink, problem: string | undefined): void {
    this.#cancel(link);
    // A wrong certificate at one address says more than a refusal at another.
    if (problem !== undefined && !(this.#hasServerProblem && isDialProblem(problem))) {
      this.problem = problem;
      this.#hasServerProblem = !isDialProblem(problem);
    }
    if (this.#addresses.hasUntried) return this.#attempt();
    if (this.#pending.size > 0 && this.#addresses.hasSeveral) return;
    this.#addresses.endRound();
    this.#hasServerProblem = false;
    this.#pauses.unanswered = 0;
    this.#attemptAfter(pauseMs(problem === undefined ? "unfit" : "refused", this.#pauses.failed++));
    this.isFailing = true;
    this.#options.onChange();
  }

  #cancel(link: MonitoredLink): void {
    clearTimeout(this.#pending.get(link));
    this.#pending.delete(link);
    link.destroy();
  }

  #attemptAfter(meanMs: number): void {
    this.#clearNext();
    const delayMs = meanMs * (1 + (Math.random() * 2 - 1) * JITTER);
    const wait = (steps: number): void => {
      const then = (): void => (steps > 1 ? wait(steps - 1) : this.#attempt());
      this.#next = setTimeout(then, delayMs / PAUSE_STEPS).unref();
    };
    wait(PAUSE_STEPS);
  }

  #clearNext(): void {
    clearTimeout(this.#next);
    this.#next = undefined;
    this.#isNextSpare = false;
    this.isFailing = false;
  }
}

function pauseMs(kind: keyof typeof PAUSES, earlierPauses: number): number {
  const [firstMs, longestMs] = PAUSES[kind];
  return Math.min(firstMs * PAUSE_GROWTH ** earlierPauses, longestMs);
}
