// SPDX-License-Identifier: Apache-2.0

import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Timers } from "../../base/contracts/timers.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import { hostOf } from "../../base/host-port.ts";
import { matcherOf, type RateLimitConfig, type RateRule } from "../config/index.ts";
import {
  type CallInfo,
  type CallObserver,
  HeldStream,
  type Method,
  type StreamCall,
  type StreamHandler,
  type StreamListener,
} from "../h2/index.ts";

/** A rate per second, with a burst of one second. It may be overdrawn, and then has to refill. */
class TokenBucket {
  readonly #perMs: number;
  readonly #tokensMax: number;
  #tokens: number;
  #atMs: number;

  constructor(perSecond: number, nowMs: number) {
    this.#perMs = perSecond / 1000;
    this.#tokensMax = Math.max(perSecond, 1);
    this.#tokens = this.#tokensMax;
    this.#atMs = nowMs;
  }

  /** The time until it has a whole token; 0 if it has one now. */
  waitMs(nowMs: number): number {
    this.#refill(nowMs);
    return this.#tokens >= 1 ? 0 : (1 - this.#tokens) / this.#perMs;
  }

  take(tokens: number, nowMs: number): void {
    this.#refill(nowMs);
    this.#tokens -= tokens;
  }

  #refill(nowMs: number): void {
    if (nowMs <= this.#atMs) return;
    this.#tokens = Math.min(this.#tokens + (nowMs - this.#atMs) * this.#perMs, this.#tokensMax);
    this.#atMs = nowMs;
  }
}

const CALLER = "clients/rate-limiter.ts";
/** Users, and addresses, that are tracked; a further one replaces the least recently seen. */
export const CLIENTS_MAX = 10_000;
/** A client that is over its limit is logged once in this time. */
const LOG_GAP_MS = 60_000;
/** The longest delay of a stream; a further one fails with a code after which clients reconnect. */
const DELAY_MS_MAX = 60_000;
const IGNORE: StreamListener = { onMessage() {}, onHalfClose() {}, onCancel() {} };

export type LimitAction = "rejected" | "delayed" | "logged";

export interface RateLimiterOptions {
  /** May return another object after a reload. */
  readonly config: () => RateLimitConfig;
  /** Empty for an anonymous call. */
  readonly userOf: (call: CallInfo) => string;
  /** Whether a request releases a lock or a leadership. Called only for requests over a limit. */
  readonly releases: (path: string, message: Uint8Array) => boolean;
  /** A call was over a rule's limit. */
  readonly exceeded: (call: CallInfo, rule: RateRule, action: LimitAction) => void;
  readonly timers: Pick<Timers, "after">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** One user or address, and what is left of its limits. */
interface Account {
  readonly name: string;
  readonly rule: RateRule;
  readonly requests: TokenBucket;
  readonly bytes: TokenBucket;
  loggedMs: number;
  /** When its last delayed stream starts. */
  delayedUntilMs: number;
}

/** The account, of those of a call, whose limit the call exceeds. */
interface Excess {
  readonly account: Account;
  readonly accounts: readonly Account[];
  readonly waitMs: number;
  readonly nowMs: number;
}

/** Limits the requests and bytes of each user and address at this member; see ADR 31. */
export class RateLimiter {
  readonly #options: RateLimiterOptions;
  #config: RateLimitConfig = { rules: [], isEnforced: true };
  #matchers: { readonly rule: RateRule; readonly matches: (name: string) => boolean }[] = [];
  /** Undefined for names that no rule limits. */
  readonly #accounts = {
    user: new Map<string, Account | undefined>(),
    address: new Map<string, Account | undefined>(),
  };

  constructor(options: RateLimiterOptions) {
    this.#options = options;
  }

  /**
   * The same methods; those in `paths` are checked before their handlers run. Over a limit, the streams in
   * `delayed` start late instead of failing.
   */
  limited(
    methods: ReadonlyMap<string, Method>,
    paths: ReadonlySet<string>,
    delayed: ReadonlySet<string>,
  ): Map<string, Method> {
    return new Map(
      [...methods].map(([path, method]): [string, Method] => {
        if (!paths.has(path)) return [path, method];
        if (method.kind === "stream") {
          const handler: StreamHandler = delayed.has(path)
            ? (call) => this.#delay(call, method.handler)
            : (call) => (this.#admits(call, EMPTY_BYTES) ? method.handler(call) : IGNORE);
          return [path, { ...method, handler }];
        }
        const handler: typeof method.handler = (call, message) => {
          if (this.#admits(call, message)) method.handler(call, message);
        };
        return [path, { ...method, handler }];
      }),
    );
  }

  /** False if the call has failed. */
  #admits(call: LimitedCall, message: Uint8Array): boolean {
    const excess = this.#charge(call, message.length);
    if (excess === undefined || this.#options.releases(call.path, message)) return true;
    if (!this.#report(call, excess, "rejected")) return true;
    call.fail(GrpcCode.resourceExhausted, limitText(excess.account, excess.waitMs));
    return false;
  }

  /** Go's client gives up a watch for good after RESOURCE_EXHAUSTED, also when it only reconnects. */
  #delay(call: StreamCall, handler: StreamHandler): StreamListener {
    const excess = this.#charge(call, 0);
    if (excess === undefined) return handler(call);
    const { account, accounts, waitMs, nowMs } = excess;
    const delayMs = Math.max(waitMs, account.delayedUntilMs + 1000 / account.rule.requests - nowMs);
    const isTooLate = delayMs > DELAY_MS_MAX;
    if (!this.#report(call, excess, isTooLate ? "rejected" : "delayed")) return handler(call);
    if (isTooLate) {
      call.fail(GrpcCode.unavailable, limitText(account, delayMs));
      return IGNORE;
    }
    account.delayedUntilMs = nowMs + delayMs;
    this.#chargeResponses(call, accounts);
    const held = new HeldStream(call);
    const cancel = this.#options.timers.after(delayMs, () => held.open(handler));
    call.observe({ left: cancel });
    return held;
  }

  /** A call over a limit is not charged, so that log-only mode counts what would be rejected. */
  #charge(call: LimitedCall, bytes: number): Excess | undefined {
    const { config, userOf, clock } = this.#options;
    this.#follow(config());
    if (this.#matchers.length === 0) return undefined;
    const nowMs = clock.monotonicMs();
    const user = userOf(call);
    const accounts = [
      user === "" ? undefined : this.#accountOf("user", user, nowMs),
      this.#accountOf("address", hostOf(call.peerAddress), nowMs),
    ].filter((account) => account !== undefined);
    for (const account of accounts) {
      const waitMs = Math.max(account.requests.waitMs(nowMs), account.bytes.waitMs(nowMs));
      if (waitMs > 0) return { account, accounts, waitMs, nowMs };
    }
    for (const account of accounts) {
      account.requests.take(1, nowMs);
      account.bytes.take(bytes, nowMs);
    }
    this.#chargeResponses(call, accounts);
    return undefined;
  }

  #chargeResponses(call: LimitedCall, accounts: readonly Account[]): void {
    const { clock } = this.#options;
    for (const { rule, bytes } of accounts) {
      if (!Number.isFinite(rule.bytes)) continue;
      call.observe?.({ sent: (sent) => bytes.take(sent, clock.monotonicMs()) });
    }
  }

  /** Counts and logs a call over a limit; returns whether limits are enforced. */
  #report(call: LimitedCall, { account, nowMs }: Excess, action: LimitAction): boolean {
    const { rule, name } = account;
    const { isEnforced } = this.#config;
    this.#options.exceeded(call, rule, isEnforced ? action : "logged");
    if (nowMs - account.loggedMs >= LOG_GAP_MS) {
      account.loggedMs = nowMs;
      const mode = isEnforced ? "enforce" : "log";
      const fields = { [rule.by]: name, rule: rule.text, mode, method: call.path };
      this.#options.logger.log("warn", CALLER, "a client exceeds its rate limit", fields);
    }
    return isEnforced;
  }

  /** Changed rules begin with full buckets. */
  #follow(config: RateLimitConfig): void {
    if (config === this.#config) return;
    const texts = ({ rules }: RateLimitConfig): string =>
      JSON.stringify(rules.map(({ text }) => text));
    const isChanged = texts(config) !== texts(this.#config);
    this.#config = config;
    if (!isChanged) return;
    this.#matchers = config.rules.map((rule) => ({ rule, matches: matcherOf(rule) }));
    this.#accounts.user.clear();
    this.#accounts.address.clear();
  }

  #accountOf(by: RateRule["by"], name: string, nowMs: number): Account | undefined {
    const accounts = this.#accounts[by];
    const account = accounts.has(name) ? accounts.get(name) : this.#open(by, name, nowMs);
    accounts.delete(name);
    accounts.set(name, account);
    if (accounts.size > CLIENTS_MAX) accounts.delete(accounts.keys().next().value ?? "");
    return account;
  }

  /** The first rule of its kind that matches counts. */
  #open(by: RateRule["by"], name: string, nowMs: number): Account | undefined {
    const rule = this.#matchers.find(({ rule, matches }) => rule.by === by && matches(name))?.rule;
    if (rule === undefined) return undefined;
    const requests = new TokenBucket(rule.requests, nowMs);
    const bytes = new TokenBucket(rule.bytes, nowMs);
    return {
      name,
      rule,
      requests,
      bytes,
      loggedMs: Number.NEGATIVE_INFINITY,
      delayedUntilMs: Number.NEGATIVE_INFINITY,
    };
  }
}

interface LimitedCall extends CallInfo {
  fail(code: number, message: string): void;
  observe?(observer: CallObserver): void;
}

function limitText({ rule }: Account, waitMs: number): string {
  return `etcdx: rate limit exceeded (${rule.text}): retry in ${Math.ceil(waitMs)} ms`;
}
