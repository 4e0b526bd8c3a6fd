// SPDX-License-Identifier: Apache-2.0

/** The reserve below the quota, and quotas by prefix: which puts a member proposes (ADR 60). */
export { type Admission, type Excess, excessOf } from "./admission.ts";
export { COMPACTOR_KEY, isCompactorBranch } from "./compactor-write.ts";
export { type PrefixQuota, PrefixUsage, patternsOf } from "./prefix-usage.ts";
export {
  bytesOf,
  keepsReserve,
  type Limit,
  type PrefixRule,
  QUOTA_BYTES_DEFAULT,
  type QuotaRules,
} from "./rules.ts";
