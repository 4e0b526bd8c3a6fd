// SPDX-License-Identifier: Apache-2.0

import { getHeapStatistics } from "node:v8";
import { withoutSecrets } from "../../base/secret-flags.ts";
import { roleName, type Status } from "../../core/raft/index.ts";
import { openFilesMax, residentBytes } from "../telemetry/index.ts";
import { allowOnlyGet, type Endpoint, respond } from "./respond.ts";

const progressStates = {
  probe: "StateProbe",
  replicate: "StateReplicate",
  snapshot: "StateSnapshot",
} as const;

/** `/debug/vars`: the values that etcd publishes there with Go's `expvar`. */
export function createDebugVars(raftStatus: () => Status): Endpoint {
  return (request, response) => {
    if (!allowOnlyGet(request, response)) return;
    const values = {
      cmdline: withoutSecrets(process.argv),
      file_descriptor_limit: openFilesMax(),
      memstats: memory(),
      "raft.status": describeRaft(raftStatus()),
    };
    const lines = Object.entries(values).map(
      ([name, value]) => `"${name}": ${JSON.stringify(value)}`,
    );
    respond(response, 200, "application/json; charset=utf-8", `{\n${lines.join(",\n")}\n}\n`);
  };
}

/** Values of Go's runtime with an equivalent here. */
function memory(): Readonly<Record<string, number>> {
  const { used_heap_size: heapUsed, total_heap_size: heapTotal } = getHeapStatistics();
  const heap = { HeapAlloc: heapUsed, HeapSys: heapTotal, HeapInuse: heapUsed };
  return { Alloc: heapUsed, Sys: residentBytes(), ...heap, HeapIdle: heapTotal - heapUsed };
}

function describeRaft(status: Status): Readonly<Record<string, unknown>> {
  const progress = [...status.progress].map(([id, { match, next, state }]) => [
    id.toString(16),
    { match, next, state: progressStates[state] },
  ]);
  return {
    id: status.id.toString(16),
    term: status.term,
    vote: status.vote.toString(16),
    commit: status.commit,
    lead: status.leader.toString(16),
    raftState: roleName(status.role),
    applied: status.applied,
    progress: Object.fromEntries(progress),
    leadtransferee: status.leadTransferee.toString(16),
  };
}
