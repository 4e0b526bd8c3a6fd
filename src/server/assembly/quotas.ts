// SPDX-License-Identifier: Apache-2.0

import { bytesOf, type PrefixQuota } from "../../core/quota/index.ts";
import { prefixText, QuotaCheck } from "../grpc/index.ts";
import { PrefixCounter } from "../jobs/index.ts";
import type { MemberBase } from "./base.ts";
import type { Logins } from "./logins.ts";

/** The metrics have the prefixes that are closest to their limits. */
const PREFIXES_SHOWN = 20;

export interface Quotas {
  readonly counter: PrefixCounter;
  readonly check: QuotaCheck;
}

/** The reserve and the prefix quotas, with their metrics. */
export function buildQuotas(base: MemberBase, { access }: Logins): Quotas {
  const { live, engines, backend, member, metrics, clock, timers, logger, cleanup } = base;
  const { store, quota } = engines;
  const rules = () => live.current.quotaRules;
  const quotaBytes = (): number => quota.space?.limitBytes ?? Number.POSITIVE_INFINITY;
  const counter = new PrefixCounter({ rules, quotaBytes, backend, store, timers, logger });
  cleanup.add(() => counter.stop());

  const limitOf = ({ limit }: PrefixQuota): number => bytesOf(limit, quotaBytes());
  const fullest = (): PrefixQuota[] =>
    [...(counter.usage?.quotas ?? [])]
      .sort((a, b) => b.usedBytes / limitOf(b) - a.usedBytes / limitOf(a))
      .slice(0, PREFIXES_SHOWN);
  metrics.collectEach("etcdx_prefix_used_bytes", (emit) => {
    for (const each of fullest()) emit(each.usedBytes, prefixText(each));
  });
  metrics.collectEach("etcdx_prefix_quota_bytes", (emit) => {
    for (const each of fullest()) emit(limitOf(each), prefixText(each));
  });
  metrics.collect("etcdx_quota_reserve_bytes", () => {
    const { reserve } = rules();
    return reserve === undefined ? 0 : bytesOf(reserve, quotaBytes());
  });

  const valueBytes = (key: Uint8Array) => store.head(key)?.valueBytes;
  const check = new QuotaCheck({
    rules,
    admission: (current) => {
      const usedBytes = (quota.space?.usedBytes ?? 0) + member.loop.pendingProposalBytes;
      const space = { usedBytes, limitBytes: quotaBytes() };
      return { rules: current, space, usage: counter.usage, valueBytes };
    },
    access,
    clock,
    logger,
  });
  metrics.collectEach("etcdx_quota_exceeded_requests_total", (emit) => check.eachCount(emit));
  return { counter, check };
}
