// SPDX-License-Identifier: Apache-2.0

/** From facts about a cluster to findings, for `etcdx doctor` and `etcdx top` (ADR 61). */
export { CLOCKS_APART_MS, LAG_SLOW } from "./availability.ts";
export { programOf } from "./configuration.ts";
export { type CheckResult, type Diagnosis, diagnose, type Status } from "./diagnose.ts";
export {
  type CertificateFacts,
  FACTS_FORMAT,
  type Facts,
  factsShape,
  type MemberFacts,
  type MetricFacts,
} from "./facts.ts";
export type { Finding } from "./finding.ts";
export { QUOTA_SHORT } from "./storage.ts";
