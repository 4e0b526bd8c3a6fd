// SPDX-License-Identifier: Apache-2.0

import { GrpcCode, type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import type { Clock } from "../../../base/contracts/clock.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import { escapeForTerminal } from "../../../base/terminal-text.ts";
import type { Request } from "../../../core/apply/index.ts";
import {
  type Admission,
  type Excess,
  excessOf,
  type PrefixQuota,
  type QuotaRules,
} from "../../../core/quota/index.ts";
import type { Access, CallIdentity } from "../auth/access.ts";

const CALLER = "kv/quota-check.ts";
/** The server log names each rule once in this time. */
const LOG_INTERVAL_MS = 60_000;
const RESERVE = "reserve";

export interface QuotaCheckOptions {
  readonly rules: () => QuotaRules;
  readonly admission: (rules: QuotaRules) => Admission;
  readonly access: Pick<Access, "write">;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
}

export const prefixText = ({ name }: PrefixQuota): string =>
  escapeForTerminal(Buffer.from(name, "latin1"));

/** Applies the reserve and the prefix quotas to the writes of this member's clients (ADR 60). */
export class QuotaCheck {
  readonly #options: QuotaCheckOptions;
  readonly #exceeded = { rejected: new Map<string, number>(), logged: new Map<string, number>() };
  readonly #loggedMs = new Map<string, number>();

  constructor(options: QuotaCheckOptions) {
    this.#options = options;
  }

  get isOn(): boolean {
    const { reserve, prefixes } = this.#options.rules();
    return reserve !== undefined || prefixes.length > 0;
  }

  /** Why a write must not be proposed, if so. */
  rejection(call: CallIdentity, request: Request): RpcError | undefined {
    const rules = this.#options.rules();
    if (request.kind !== "put" && request.kind !== "txn") return undefined;
    const { admission, access } = this.#options;
    const requestPut = request.kind === "put" ? request.put : undefined;
    const requestTxn = request.kind === "txn" ? request.txn : undefined;
    const excess = excessOf([{ requestPut, requestTxn }], admission(rules));
    if (excess === undefined) return undefined;
    const denied = access.write(call, request);
    if (denied !== undefined) return rules.isEnforced ? denied : undefined;
    if (excess.kind === "prefix") excess.quota.wasExceeded = true;
    const rule = excess.kind === "prefix" ? excess.quota.rule : RESERVE;
    const action = rules.isEnforced ? "rejected" : "logged";
    this.#exceeded[action].set(rule, (this.#exceeded[action].get(rule) ?? 0) + 1);
    this.#log(excess, rule, action);
    if (!rules.isEnforced) return undefined;
    if (excess.kind === "reserve") return rpcErrors.noSpace;
    const message = `etcdx: prefix quota exceeded (${rule}): ${usageText(excess)}; ${remedyFor(excess)}`;
    return { code: GrpcCode.resourceExhausted, message };
  }

  /**
   * The writes over each limit. Current rules are included with a count of 0, since Prometheus sees
   * no increase in a series that begins with 1.
   */
  eachCount(emit: (count: number, rule: string, action: string) => void): void {
    const { reserve, prefixes } = this.#options.rules();
    const current = prefixes.flatMap(({ text, limit }) => (limit === undefined ? [] : text));
    if (reserve !== undefined) current.push(RESERVE);
    for (const [action, counts] of Object.entries(this.#exceeded)) {
      const rules = new Set([...current, ...counts.keys()]);
      for (const rule of rules) emit(counts.get(rule) ?? 0, rule, action);
    }
  }

  #log(excess: Excess, rule: string, action: string): void {
    const { clock, logger } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs - (this.#loggedMs.get(rule) ?? -LOG_INTERVAL_MS) < LOG_INTERVAL_MS) return;
    this.#loggedMs.set(rule, nowMs);
    if (excess.kind === "prefix") {
      const fields = { rule, usage: usageText(excess), action };
      logger.log("warn", CALLER, "a write exceeds the quota of its prefix", fields);
    } else {
      const fields = { action, fix: "compact, delete keys, or raise --quota-backend-bytes" };
      logger.log("warn", CALLER, "the store is full up to --quota-reserve", fields);
    }
  }
}

function usageText({ quota, limitBytes, addedBytes }: Extract<Excess, { kind: "prefix" }>): string {
  const sizes = `${siBytes(quota.usedBytes)} of ${siBytes(limitBytes)}`;
  return `${prefixText(quota)} uses ${sizes}, history included, and the request needs ${siBytes(addedBytes)}`;
}

function remedyFor(excess: Extract<Excess, { kind: "prefix" }>): string {
  if (excess.addedBytes > excess.limitBytes)
    return "write less, or ask the operator for a higher limit";
  const remedy = "delete keys, and wait for the next compaction or ask the operator for one";
  return excess.blocksDeletions
    ? `${remedy}; if a deletion needs an update, as in Kubernetes, the operator must raise the limit or set quota-mode: log meanwhile`
    : remedy;
}
