// SPDX-License-Identifier: Apache-2.0

import { counted } from "../../base/counted.ts";
import type { WalSurvey } from "../../offline/index.ts";

/** The contents of a log, for people. */
export function surveyText({ directory, segments, records, log }: WalSurvey): string {
  const { firstIndex, lastIndex, hardState } = log;
  const entries = firstIndex === undefined ? "no entries" : `entries ${firstIndex} to ${lastIndex}`;
  const counts = `${counted(segments, "segment")}, ${counted(records, "record")}`;
  return `${directory}: ${counts}, ${entries}, commit ${hardState.commit}`;
}

/** The contents of a log, as fields of JSON. */
export function surveyFields({ directory, segments, records, log }: WalSurvey) {
  const { firstIndex, lastIndex, hardState, metadata } = log;
  return {
    directory,
    segments,
    records,
    firstIndex: firstIndex ?? 0,
    lastIndex,
    term: hardState.term,
    commit: hardState.commit,
    member: metadata?.member.toString(16) ?? "",
    cluster: metadata?.cluster.toString(16) ?? "",
  };
}
