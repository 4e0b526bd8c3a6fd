// SPDX-License-Identifier: Apache-2.0

import type { Client } from "../../client/index.ts";
import { ClusterHistory } from "../../recovery/history/cluster-history.ts";
import { RevisionTimes } from "../../recovery/history/revision-times.ts";
import type { Call } from "../command.ts";
import { durationMs, type Session } from "../connect.ts";
import { ByteProgress } from "../util/byte-progress.ts";

/** The history of the cluster that a command is connected to. */
export function historyOf(call: Call, { options }: Session, client: Client): ClusterHistory {
  return new ClusterHistory({
    client,
    patienceMs: durationMs(call.values, "command-timeout"),
    isEtcdx: () => RevisionTimes.with(options, (times) => times.areOfEtcdx()),
    progress: new ByteProgress(call.terminal),
    reporter: call.reporter,
  });
}
