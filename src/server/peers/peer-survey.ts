// SPDX-License-Identifier: Apache-2.0
//
// Collects the peers' responses for `startupStep`. Running members are asked only what etcd responds to.

import { isStarted, type Member } from "../../core/membership/index.ts";
import type { LocalData, PeerReport } from "../../core/startup/index.ts";
import type { Identity } from "../../member/index.ts";
import { CLUSTER_ID_HEADER, hexId, parseHexId, requestHeaders } from "./headers.ts";
import { EVIDENCE_HEADERS } from "./member-routes.ts";
import type { PeerClient } from "./peer-request.ts";
import { decodeMembers, fetchHash, type RemoteCluster } from "./remote-cluster.ts";
import { STARTUP_HEADER } from "./startup-state.ts";

const REMOVED_STATUS = 410;

type Peer = Pick<PeerReport, "name" | "urls">;

export interface SurveyOptions {
  readonly client: PeerClient;
  readonly timeoutMs: number;
  readonly local: LocalData;
  /** This member's `tokenDigest`. */
  readonly token: string | undefined;
  /** Appended to `/members`, so that the peer learns this member's state too. */
  readonly query: string;
  /** Interprets the state that a member reports before it runs. */
  readonly isEmptyPeer: (state: string) => boolean;
  readonly ownIn: (members: readonly Member[]) => Promise<Member | undefined>;
}

/** Asks the named peers concurrently, then the voters that only they know. */
export async function surveyPeers(
  named: readonly Peer[],
  options: SurveyOptions,
): Promise<PeerReport[]> {
  const reports = await Promise.all(named.map((peer) => askPeer(peer, options)));
  const asked = new Set(named.flatMap(({ urls }) => urls));
  const unnamed: Peer[] = [];
  for (const report of reports) {
    if (report.kind !== "member") continue;
    for (const { id, isLearner, peerUrls } of report.members) {
      if (isLearner || id === report.own?.id || peerUrls.some((url) => asked.has(url))) continue;
      for (const url of peerUrls) asked.add(url);
      unnamed.push({ name: undefined, urls: peerUrls });
    }
  }
  return [...reports, ...(await Promise.all(unnamed.map((peer) => askPeer(peer, options))))];
}

async function askPeer(peer: Peer, options: SurveyOptions): Promise<PeerReport> {
  const { client, timeoutMs, query, isEmptyPeer } = options;
  for (const url of peer.urls) {
    try {
      const path = `/members${query}`;
      const { status, headers, body } = await client.ask({ url, path, method: "GET", timeoutMs });
      const state = headers[STARTUP_HEADER.toLowerCase()];
      if (typeof state === "string") {
        return { ...peer, kind: isEmptyPeer(state) ? "empty" : "starting" };
      }
      const clusterId = parseHexId(String(headers[CLUSTER_ID_HEADER.toLowerCase()]));
      if (status !== 200 || clusterId === undefined) continue;
      const cluster = { clusterId, members: decodeMembers(body.toString()) };
      const found = { ...evidenceIn(headers, options), ...(await details(url, cluster, options)) };
      return { ...peer, kind: "member", ...cluster, ...found };
    } catch {
      // No response is no evidence; the peer may have another URL.
    }
  }
  return { ...peer, kind: "silent" };
}

function evidenceIn(headers: NodeJS.Dict<string | string[]>, own: SurveyOptions) {
  const text = (name: string): string | undefined => headers[name.toLowerCase()]?.toString();
  const [connected, token] = [text(EVIDENCE_HEADERS.connected), text(EVIDENCE_HEADERS.token)];
  return {
    memberId: parseHexId(text(EVIDENCE_HEADERS.memberId)),
    connectedIds: connected?.split(",").flatMap((id) => parseHexId(id) ?? []),
    hasSameToken: token === undefined ? undefined : token === own.token,
  };
}

async function details(url: string, { clusterId, members }: RemoteCluster, options: SurveyOptions) {
  const { client, timeoutMs, local, ownIn } = options;
  const { identity, state } = local;
  const own = await ownIn(members);
  const mayBeRemoved = identity?.clusterId === clusterId && own?.id !== identity.memberId;
  const isOwnIdRemoved = mayBeRemoved && (await rejectsAsRemoved(url, identity, options));
  // A restored member has keys before any member has started.
  const mayBeUnused = state === "empty" && !members.some(isStarted);
  const question = { clusterId, revision: 0, timeoutMs };
  const hash = mayBeUnused ? await fetchHash(client, [url], question) : undefined;
  if (mayBeUnused && hash === undefined) throw new Error("the peer's revision is unknown");
  return { own, isOwnIdRemoved, isUnused: hash !== undefined && hash.currentRevision <= 1 };
}

/** Requests a Raft stream that is addressed to no member, so it is rejected in any case. */
async function rejectsAsRemoved(
  url: string,
  identity: Identity,
  { client, timeoutMs }: SurveyOptions,
): Promise<boolean> {
  const headers = requestHeaders({ ...identity, peerUrls: [] }, 0n);
  const path = `/raft/stream/message/${hexId(identity.memberId)}`;
  const { status } = await client.ask({ url, path, method: "GET", headers, timeoutMs });
  return status === REMOVED_STATUS;
}
