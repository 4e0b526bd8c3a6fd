// SPDX-License-Identifier: Apache-2.0
//
// Collects the facts of a running cluster. It polls the members twice, as `top` does, because
// counters show rates only by their difference. In between it times linearizable reads. It never writes.

import { setTimeout as delay } from "node:timers/promises";
import { ClusterService } from "../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../api/rpc-errors.ts";
import { withoutCredentials } from "../base/bucket-url.ts";
import { type Client, type ClientOptions, RpcError } from "../client/index.ts";
import type { CertificateFacts, Facts, MemberFacts } from "../core/diagnosis/index.ts";
import { ClusterState } from "../top/cluster/cluster-state.ts";
import { factsOf } from "../top/cluster/facts.ts";
import { Poll } from "../top/cluster/poll.ts";
import { ownCertificates, presentedCertificate } from "./certificates.ts";

/** The time between the two polls. */
const SAMPLE_MS = 3000;
const READ_MS = 2500;
const READ_PAUSE_MS = 100;

/** `compares`: whether to compare the members' hashes, for which each reads its whole store. */
export async function collectFacts(options: ClientOptions, compares: boolean): Promise<Facts> {
  const state = new ClusterState(Date.now());
  const poll = new Poll(state, options, { compares });
  try {
    await poll.round({ isPatient: true });
    const isSampled = state.problem === "" && state.members.length > 0;
    const [reads, certificates] = await Promise.all([
      Promise.all(
        state.members.map(async ({ id, isLearner }) => {
          const client = isLearner || !isSampled ? undefined : poll.clientOf(id);
          return [id.toString(16), client && (await timeReads(client))] as const;
        }),
      ),
      readCertificates(state, options),
      isSampled && delay(SAMPLE_MS),
    ]);
    if (isSampled) await poll.round({ isPatient: true });
    const facts = factsOf(state, Date.now());
    const readsOf = new Map(reads);
    const members = facts.members.map((member) => ({ ...member, reads: readsOf.get(member.id) }));
    return { ...facts, members, certificates, diverged: compares ? facts.diverged : undefined };
  } finally {
    poll.close();
  }
}

/** A member list needs no permission for any key. Undefined if the caller may not read it either. */
async function timeReads(client: Client): Promise<MemberFacts["reads"]> {
  const reads = { ms: [] as number[], failures: 0 };
  for (const endMs = performance.now() + READ_MS; performance.now() < endMs; ) {
    const startMs = performance.now();
    try {
      const deadlineMs = Date.now() + READ_MS;
      await client.call(ClusterService.memberList, { linearizable: true }, { deadlineMs });
      reads.ms.push(Math.round((performance.now() - startMs) * 10) / 10);
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      if (!UNSERVED.has(error.code)) return undefined;
      reads.failures++;
    }
    await delay(READ_PAUSE_MS);
  }
  return reads;
}

const UNSERVED: ReadonlySet<number> = new Set([
  GrpcCode.deadlineExceeded,
  GrpcCode.unavailable,
  GrpcCode.canceled,
  GrpcCode.unknown,
]);

/** etcdx has its dates in its metrics. Other ports are asked, which their member may log. */
async function readCertificates(
  { members }: ClusterState,
  { endpoints, tls }: ClientOptions,
): Promise<CertificateFacts[]> {
  const ports = members.flatMap(({ name, urls, peerUrls, measured, presence }) => {
    if (measured?.metrics.isEtcdx || presence === "new") return [];
    const sources = { client: urls, peer: peerUrls };
    return Object.entries(sources).flatMap(([port, all]) =>
      all
        .filter((url) => /^(https|unixs):/.test(url))
        .map((url) => ({ url, source: `the ${port} port of ${name}` })),
    );
  });
  const given =
    members.length > 0 ? [] : endpoints.map((url) => ({ url, source: withoutCredentials(url) }));
  const presented = await Promise.all(
    [...ports, ...given].map(({ source, url }) => presentedCertificate(source, url, tls)),
  );
  return [...presented.flat(), ...ownCertificates(tls)];
}
