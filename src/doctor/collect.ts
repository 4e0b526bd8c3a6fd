// SPDX-License-Identifier: Apache-2.0
//
// Collects the facts of a running cluster. It polls the members twice, as `top` does, because
// counters show rates only by their difference. In between it times linearizable reads. It changes no data.

import { setTimeout as delay } from "node:timers/promises";
import { ClusterService } from "../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../api/rpc-errors.ts";
import { withoutCredentials } from "../base/bucket-url.ts";
import { type Client, type ClientOptions, RpcError } from "../client/index.ts";
import { ownCertificates, presentedCertificate } from "./certificates.ts";
import {
  type CertificateFacts,
  type Facts,
  type MemberFacts,
  unpatchedPeerProblem,
} from "./diagnosis/index.ts";
import {
  type ClusterLoad,
  ClusterState,
  isObserver,
  type Metrics,
  MetricsReader,
  Poll,
  readAuthFacts,
  readClusterLoad,
  readIsAuthEnabled,
} from "./facts/index.ts";

/** The time between the two polls. */
const SAMPLE_MS = 3000;
const READ_MS = 2500;
const READ_PAUSE_MS = 100;
/** For `--scan`, under which each member reads its whole store. */
const HASH_LIMITS = { bytesMax: Number.POSITIVE_INFINITY, waitMs: 600_000 };
/** The time for reading all roles. */
const ROLES_MS = 5000;
const CLIENTS_MAX = 5;

export async function collectFacts(
  options: ClientOptions,
  metricsEndpoints: readonly string[],
  compares: boolean,
): Promise<Facts> {
  const state = new ClusterState(Date.now());
  const poll = new Poll(state, options, {
    metricsEndpoints,
    hashLimits: compares ? HASH_LIMITS : undefined,
  });
  try {
    await poll.round({ isPatient: true });
    const isSampled = state.problem === "" && state.members.length > 0;
    const readIfSilent = () => metricsOfSilent(state, options, metricsEndpoints);
    const [reads, certificates, silent] = await Promise.all([
      Promise.all(
        state.members.map(async ({ id, isLearner }) => {
          const client = isLearner || !isSampled ? undefined : poll.clientOf(id);
          return [id.toString(16), client && (await timeReads(client))] as const;
        }),
      ),
      readCertificates(state, options),
      readIfSilent(),
      isSampled && delay(SAMPLE_MS),
      // Members count from the first request on.
      readClusterLoad(poll.members()),
    ]);
    const [load] = await Promise.all([
      readClusterLoad(poll.members()),
      isSampled && poll.round({ isPatient: true }),
    ]);
    if (isSampled && hidesDifference(state)) await poll.round({ isPatient: true });
    const facts = state.facts(Date.now());
    const readsOf = new Map(reads);
    const members = facts.members.map((member) => ({ ...member, reads: readsOf.get(member.id) }));
    const auth = await authFacts(members, poll, compares);
    const blockedTransfers = blockedIn(facts, silent ?? (await readIfSilent()));
    return { ...facts, blockedTransfers, members, auth, certificates, load: loadFacts(load) };
  } finally {
    poll.close();
  }
}

/**
 * Revisions are compared only if no entry was applied between the last two polls. This command's own
 * logins are entries too, so a cluster with passwords needs another poll.
 */
function hidesDifference({ members }: ClusterState): boolean {
  const up = members.filter(({ hasAnswered }) => hasAnswered);
  const revisions = new Set(up.map(({ status }) => status?.header?.revision));
  return up.some(isObserver) && revisions.size > 1 && up.some(({ isIdle }) => !isIdle);
}

/** Asks a voter that has served its reads, so that a cluster without a quorum causes no further wait. */
async function authFacts(
  members: readonly MemberFacts[],
  poll: Poll,
  scans: boolean,
): Promise<Facts["auth"]> {
  const voters = members.filter(({ state, isLearner }) => state === "up" && !isLearner);
  if (voters.every(({ metrics }) => metrics?.isEtcdx)) return undefined;
  const serving = voters.find(({ reads }) => !reads?.failures);
  const client = serving && poll.clientOf(BigInt(`0x${serving.id}`));
  if (client === undefined) return undefined;
  const deadlineMs = Date.now() + ROLES_MS;
  const call: Client["call"] = (method, request) => client.call(method, request, { deadlineMs });
  const auth = await readAuthFacts(call);
  const releases = members.map(({ name, status }) => ({ name, version: status?.version }));
  const mayHave34 = releases.some(({ version = "3.4." }) => /^3\.[0-4]\./.test(version));
  const matters =
    scans && auth.hasRoot && !mayHave34 && unpatchedPeerProblem(releases) !== undefined;
  return { ...auth, isEnabled: matters ? await readIsAuthEnabled(call) : undefined };
}

/** An etcd whose defragmentation waits for a Raft snapshot serves no status and no login, but still its metrics. */
async function metricsOfSilent(
  { endpoints }: ClusterState,
  { tls }: ClientOptions,
  metricsEndpoints: readonly string[],
): Promise<Metrics[] | undefined> {
  const silent = endpoints.flatMap(({ url, failure }) => (failure === "timeout" ? url : []));
  if (silent.length === 0) return undefined;
  const reader = new MetricsReader(tls);
  const all = await Promise.all([...silent, ...metricsEndpoints].map((url) => reader.read(url)));
  reader.close();
  return all.filter((metrics) => metrics !== undefined);
}

function blockedIn({ members }: Facts, all: Metrics[] | undefined): Facts["blockedTransfers"] {
  if (all === undefined) return undefined;
  const byId = new Map(all.map((metrics) => [metrics.memberId?.toString(16), metrics]));
  return [...byId].flatMap(([from, metrics]) => {
    const isUp = members.some(({ id, state }) => id === from && state === "up");
    if (!from || isUp || !metrics.isCopying || metrics.isEtcdx) return [];
    return (metrics.snapshotReceivers ?? []).map((to) => ({ from, to }));
  });
}

function loadFacts({ clients, cost: total, problems }: ClusterLoad): Facts["load"] {
  return {
    problem: problems.join("; "),
    clients: clients
      .slice(0, CLIENTS_MAX)
      .map(({ name, reads, writes, bytes, cost, isOverLimit = false }) => {
        return { name, reads, writes, bytes, share: total && cost / total, isOverLimit };
      }),
  };
}

/** A member list needs no permission for any key. Undefined if the caller may not read it either. */
async function timeReads(client: Client): Promise<MemberFacts["reads"]> {
  const reads = { ms: [] as number[], failures: 0 };
  for (const endMs = performance.now() + READ_MS; performance.now() < endMs;) {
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

/**
 * etcdx reports the dates of its certificates in its metrics. For other members, this connects to
 * the port, which the member may log.
 */
async function readCertificates(
  { members }: ClusterState,
  { endpoints, tls }: ClientOptions,
): Promise<CertificateFacts[]> {
  const ports = members.flatMap((member) => {
    const { name, urls, peerUrls, measured, presence } = member;
    if (measured?.metrics.isEtcdx || isObserver(member) || presence === "unstarted") return [];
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
