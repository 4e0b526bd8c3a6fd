// SPDX-License-Identifier: Apache-2.0
// Clusters of the tested server, one for all cases of a group.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import { type ClusterOptions, TestCluster } from "../../../support/harness/cluster.ts";
import { MemberCalls } from "./store.ts";
import { subjectCommand } from "./subject.ts";

/** Makes a call fail immediately while the member knows no leader. */
export const wantsLeader = { metadata: { hasleader: "true" } } as const;

export interface SharedCluster {
  readonly cluster: TestCluster;
  /** Calls to one member over a persistent connection. */
  readonly at: (position: number) => MemberCalls;
}

/** One cluster for all cases of a group, which must leave it as they found it. */
export function sharedCluster(size: number, options: ClusterOptions = {}): () => SharedCluster {
  let shared: SharedCluster | undefined;
  const calls = new Map<string, MemberCalls>();
  let parentDir = "";
  beforeAll(async () => {
    parentDir = mkdtempSync(join(tmpdir(), "etcdx-cluster-"));
    const commands = Array.from({ length: size }, subjectCommand);
    const cluster = await TestCluster.start(commands, parentDir, options);
    const at = (position: number): MemberCalls => {
      const endpoint = cluster.endpoints[position] ?? "";
      const known = calls.get(endpoint) ?? new MemberCalls(endpoint);
      calls.set(endpoint, known);
      return known;
    };
    shared = { cluster, at };
  });
  afterAll(async () => {
    for (const { client } of calls.values()) client.close();
    await shared?.cluster.dispose();
    if (parentDir !== "") rmSync(parentDir, { recursive: true, force: true });
  });
  return () => {
    if (shared === undefined) throw new Error("the cluster of this group did not start");
    return shared;
  };
}
