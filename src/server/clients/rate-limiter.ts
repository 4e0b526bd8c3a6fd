// SPDX-License-Identifier: Apache-2.0

import { BlockList, isIP } from "node:net";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import type { RateLimitConfig, RateRule } from "../config/index.ts";
import type { CallInfo, CallObserver, Method, StreamListener } from "../h2/index.ts";
import { TokenBucket } from "./token-bucket.ts";

const CALLER = "clients/rate-limiter.ts";
/** Users, and addresses, that are tracked; a further one replaces the least recently seen. */
export const CLIENTS_MAX = 10_000;
/** A client that is over its limit is logged once in this time. */
const LOG_GAP_MS = 60_000;
const IGNORE: StreamListener = { onMessage() {}, onHalfClose() {}, onCancel() {} };

export interface RateLimiterOptions {
  /** May return another object after a reload. */
  readonly config: () => RateLimitConfig;
  /** Empty for an anonymous call. */
  readonly userOf: (call: CallInfo) => string;
  /** A call was over a rule's limit, whether or not it was rejected. */
  readonly exceeded: (call: CallInfo, rule: RateRule, isRejected: boolean) => void;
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

  /** The same methods; those in `paths` are checked before their handlers run. */
  limited(methods: ReadonlyMap<string, Method>, paths: ReadonlySet<string>): Map<string, Method> {
    return new Map(
      [...methods].map(([path, method]): [string, Method] => {
        if (!paths.has(path)) return [path, method];
        if (method.kind === "stream") {
          const handler: typeof method.handler = (call) =>
            this.#admits(call, 0) ? method.handler(call) : IGNORE;
          return [path, { ...method, handler }];
        }
        const handler: typeof method.handler = (call, message) => {
          if (this.#admits(call, message.length)) method.handler(call, message);
        };
        return [path, { ...method, handler }];
      }),
    );
  }

  /** False if the call has failed. */
  #admits(call: LimitedCall, bytes: number): boolean {
    const { config, userOf, clock } = this.#options;
    this.#follow(config());
    if (this.#matchers.length === 0) return true;
    const nowMs = clock.monotonicMs();
    const user = userOf(call);
    const accounts = [
      user === "" ? undefined : this.#accountOf("user", user, nowMs),
      this.#accountOf("address", hostOf(call.peerAddress), nowMs),
    ].filter((account) => account !== undefined);
    for (const account of accounts) {
      const waitMs = Math.max(account.requests.waitMs(nowMs), account.bytes.waitMs(nowMs));
      // Such a call is not charged, so that log-only mode counts what would be rejected.
      if (waitMs > 0) return this.#overLimit(call, account, waitMs, nowMs);
    }
    for (const account of accounts) {
      account.requests.take(1, nowMs);
      account.bytes.take(bytes, nowMs);
      if (!Number.isFinite(account.rule.bytes)) continue;
      call.observe?.({ sent: (sent) => account.bytes.take(sent, clock.monotonicMs()) });
    }
    return true;
  }

  #overLimit(call: LimitedCall, account: Account, waitMs: number, nowMs: number): boolean {
    const { rule, name } = account;
    const { isEnforced } = this.#config;
    this.#options.exceeded(call, rule, isEnforced);
    if (nowMs - account.loggedMs >= LOG_GAP_MS) {
      account.loggedMs = nowMs;
      const mode = isEnforced ? "enforce" : "log";
      const fields = { [rule.by]: name, rule: rule.text, mode, method: call.path };
      this.#options.logger.log("warn", CALLER, "a client exceeds its rate limit", fields);
    }
    if (!isEnforced) return true;
    const text = `etcdx: rate limit exceeded (${rule.text}): retry in ${Math.ceil(waitMs)} ms`;
    call.fail(GrpcCode.resourceExhausted, text);
    return false;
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
    return { name, rule, requests, bytes, loggedMs: Number.NEGATIVE_INFINITY };
  }
}

interface LimitedCall extends CallInfo {
  fail(code: number, message: string): void;
  observe?(observer: CallObserver): void;
}

function matcherOf({ by, match }: RateRule): (name: string) => boolean {
  if (match === "*") return () => true;
  if (by === "user") return (name) => name === match;
  const familyOf = (address: string) => (isIP(address) === 4 ? "ipv4" : "ipv6");
  const [address = "", bits] = match.split("/");
  const block = new BlockList();
  if (bits === undefined) block.addAddress(address, familyOf(address));
  else block.addSubnet(address, Number(bits), familyOf(address));
  return (name) => isIP(name) !== 0 && block.check(name, familyOf(name));
}

/** `10.0.0.1` of `10.0.0.1:5000`, `::1` of `[::1]:5000`, and `@` for a unix socket. */
function hostOf(peerAddress: string): string {
  const port = peerAddress.lastIndexOf(":");
  if (port < 0) return peerAddress;
  return peerAddress.startsWith("[") ? peerAddress.slice(1, port - 1) : peerAddress.slice(0, port);
}
