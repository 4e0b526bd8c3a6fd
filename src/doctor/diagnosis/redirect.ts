// SPDX-License-Identifier: Apache-2.0
//
// Redirecting clients is a member's response to a fault, not a second problem. The rules for disks,
// links and lag take it as evidence, and their finding mentions it.

import type { DoctorFinding } from "./finding.ts";

/** By the label `reason` of `etcdx_redirecting_clients`. */
const CAUSES = new Map([
  ["stalled", "its disk is stalled"],
  ["isolated", "it reaches neither a leader nor a quorum"],
  ["unreachable", "the leader does not receive its messages"],
  ["lagging", "it is far behind the leader"],
  ["compacting", "it is at its quota until its compaction has caught up"],
]);
const CHECKS_OF_CAUSES = ["disks", "links", "lag"];

/** A reason that a later release has added is shown as it is. */
export const redirectCause = (reason: string): string => CAUSES.get(reason) ?? reason;

export function withRedirect(finding: DoctorFinding, check: string): DoctorFinding {
  const reason = finding.member?.metrics?.redirectReason;
  if (reason === undefined || !CHECKS_OF_CAUSES.includes(check)) return finding;
  return {
    ...finding,
    degrades: finding.degrades ?? true,
    advice: `It redirects its clients (${reason}). ${finding.advice}`,
  };
}
