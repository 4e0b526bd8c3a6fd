// SPDX-License-Identifier: Apache-2.0

/** From facts about a cluster to findings, for `etcdx doctor` and `etcdx top` (ADR 61). */
export { programOf } from "./configuration.ts";
export { type CheckResult, type Diagnosis, diagnose, type Status } from "./diagnose.ts";
export {
  type AuthFacts,
  type CertificateFacts,
  type EndpointFacts,
  FACTS_FORMAT,
  type Facts,
  factsShape,
  type MemberFacts,
  type MetricFacts,
  type ProtectionFacts,
} from "./facts.ts";
export { type DoctorFinding, spareVoters, titleOf, votersOf } from "./finding.ts";
export {
  mixedClusterWarnings,
  unpatchedPeerProblem,
} from "./mixed-cluster.ts";
export { observes, withoutObservers } from "./observers.ts";
export { redirectCause } from "./redirect.ts";
export { LAG_SLOW } from "./speed.ts";
export { QUOTA_SHORT } from "./storage.ts";
