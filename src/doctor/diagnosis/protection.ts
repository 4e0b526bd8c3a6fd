// SPDX-License-Identifier: Apache-2.0
//
// Whether the backups of `doctor --from` protect this cluster now.

import { spanText } from "../../base/quantity-text.ts";
import { shellWord } from "../../base/shell-word.ts";
import type { Facts, ProtectionFacts } from "./facts.ts";
import type { DoctorFinding, Rule } from "./finding.ts";
import { isStale } from "./upkeep.ts";

type Problem = Pick<DoctorFinding, "severity" | "summary" | "evidence" | "advice">;
type Timeline = NonNullable<ProtectionFacts["timeline"]>;

const SEE_LOG =
  "Make sure that etcdx backup, or the member that saves them, runs; its log has the cause.";
const LIST = "List the backups:";

export const protection: Rule = (facts) => {
  const { protection: found, clusterId } = facts;
  if (found === undefined) return [];
  const { location, timeline, clusterIds } = found;
  const others = clusterIds.filter((id) => id !== clusterId);
  const absent: Problem = {
    severity: "critical",
    summary: "the backups do not protect this cluster",
    evidence: `${location} has no backup of cluster ${clusterId}${others.length > 0 ? `, only of ${others.join(", ")}` : ""}`,
    advice: `Check --from and --endpoints. A restored or replaced cluster needs a new backup. ${SEE_LOG} ${LIST}`,
  };
  const problems = timeline
    ? [currency(facts, found, timeline), ...weaknesses(facts, timeline)]
    : [absent];
  const command = `etcdx util snapshot list ${shellWord(location)} -w table`;
  return problems.map((each) => ({ ...each, command, page: "backup.md#monitor-the-backups" }));
};

function currency({ revision }: Facts, found: ProtectionFacts, { id, end }: Timeline): Problem {
  const { location, earlierRevision, isStopped } = found;
  const evidence = `timeline ${id} in ${location} can be restored up to revision ${end.revision}; the cluster was at ${revision}`;
  if (earlierRevision > revision) {
    return {
      severity: "critical",
      summary: "the backups are of another history of this cluster",
      evidence,
      advice: `The cluster was rolled back, or has lost its data. If that was not intended, restore it. ${SEE_LOG} ${LIST}`,
    };
  }
  if (isStopped) {
    return {
      severity: "critical",
      summary: "etcdx backup is not running",
      evidence: `no process on this machine uses its data directory; ${evidence}`,
      advice: `Start etcdx backup; its log says why it has stopped. ${LIST}`,
    };
  }
  if (end.revision < revision) {
    return {
      severity: "critical",
      summary: "the backups lack the recent writes",
      evidence,
      advice: `${SEE_LOG} Without an archive, or with an --archive-interval above 20s, this is expected. ${LIST}`,
    };
  }
  const advice = `Rehearse a restore from time to time, which also verifies the files. ${LIST}`;
  return { severity: "info", summary: "the backups protect this cluster", evidence, advice };
}

function* weaknesses({ atMs }: Facts, timeline: Timeline): Generator<Problem> {
  const { id, gaps, lastBackupMs, intervalMs, isAmbiguous } = timeline;
  if (intervalMs !== undefined && isStale(atMs - lastBackupMs, intervalMs)) {
    yield {
      severity: "warning",
      summary: "the last backup is stale",
      evidence: `there has been none for ${spanText(atMs - lastBackupMs)}; the interval has been ${spanText(intervalMs)}`,
      advice: `${SEE_LOG} ${LIST}`,
    };
  }
  if (isAmbiguous) {
    yield {
      severity: "warning",
      summary: "the backups have another timeline next to this cluster's",
      evidence: `a restore of the latest state needs --timeline ${id}`,
      advice: `If this cluster has the right data, prune the other timeline once it is not needed. ${LIST}`,
    };
  }
  if (gaps.length === 0) return;
  yield {
    // No action closes a gap, so a warning would last for as long as the backups.
    severity: "info",
    summary: "the archive has gaps",
    evidence: `it cannot restore the revisions ${gaps.join(", ")}`,
    advice: `To avoid gaps, keep the stops of its writer short. ${LIST}`,
  };
}
