// SPDX-License-Identifier: Apache-2.0
// Replaces members of a running cluster by another program, and checks the guarantees for clients.

import type { TestCluster } from "../support/harness/cluster.ts";
import { type ClusterLoad, type LoadResult, missingKeys } from "../support/harness/cluster-load.ts";
import type { ServerCommand } from "../support/harness/server-command.ts";
import { runEtcdx } from "./etcdx-process.ts";

const UNAVAILABLE = 14;

/** Starts the other program on the member's own directory. */
export async function replaceInPlace(
  cluster: TestCluster,
  at: number,
  command: ServerCommand,
): Promise<void> {
  await cluster.kill(at, "SIGTERM");
  cluster.member(at).command = command;
  await cluster.run(at);
}

/** Exports the directory of one of our members, and starts Go etcd on the result. */
export async function giveBack(
  cluster: TestCluster,
  at: number,
  command: ServerCommand,
): Promise<void> {
  await cluster.kill(at, "SIGTERM");
  const member = cluster.member(at);
  const exported = `${member.dataDir}-back`;
  const words = ["util", "export", `--data-dir=${member.dataDir}`, `--to=${exported}`];
  const { status, stderr } = await runEtcdx(words);
  if (status !== 0) throw new Error(`the export of ${member.name} failed: ${stderr}`);
  member.dataDir = exported;
  member.command = command;
  await cluster.run(at);
}

/** Resolves when this many more puts have succeeded, at any rate. Throws if writes stop. */
export async function writeSome(
  cluster: TestCluster,
  load: ClusterLoad,
  puts: number,
): Promise<void> {
  for (const enough = load.puts + puts; load.puts < enough;) {
    const before = load.puts;
    await cluster.until("writes", async () => load.puts > before || undefined);
  }
}

/**
 * The problems that clients noticed; empty if all members have the same data with every
 * acknowledged put.
 */
export async function problemsOf(cluster: TestCluster, result: LoadResult): Promise<string[]> {
  await cluster.sameHash();
  const missing = await Promise.all(
    cluster.endpoints.map(async (endpoint) => {
      const keys = await missingKeys(endpoint, result);
      return keys.map((key) => `${endpoint} lacks ${key}, or has applied it twice`);
    }),
  );
  const codes = [...result.failures.keys()].filter((code) => code !== UNAVAILABLE);
  return [...missing.flat(), ...codes.map((code) => `puts failed with code ${code}`)];
}
