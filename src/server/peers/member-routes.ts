// SPDX-License-Identifier: Apache-2.0

import { sha1 } from "../../base/sha1.ts";
import { encodeMember, type Member } from "../../core/membership/index.ts";
import type { ServerConfig } from "../config/index.ts";
import { allowOnly, type Http1Endpoint, respond } from "../http/index.ts";
import { CLUSTER_ID_HEADER, hexId, type PeerIdentity } from "./headers.ts";

/** `corrupt` in the response to `/members` of a member that serves with a corrupt store. */
export const STORE_HEADER = "X-Etcdx-Store";

/** The `RestoreOffer` in the response to `/members` of a restored member, before and after its start. */
export const RESTORE_HEADER = "X-Etcdx-Restore";

/** Headers of the response to `/members` that show a starting member whether it has found its own cluster. */
export const EVIDENCE_HEADERS = {
  memberId: "X-Etcdx-Member",
  /** IDs, separated by commas. */
  connected: "X-Etcdx-Connected",
  token: "X-Etcdx-Token",
} as const;

/** Undefined with `--initial-cluster-state=existing`, where the token has no effect, and is often not set. */
export function tokenDigest(config: ServerConfig): string | undefined {
  if (config.initialClusterState === "existing") return undefined;
  return Buffer.from(sha1(Buffer.from(config.initialClusterToken))).toString("hex", 0, 8);
}

export interface MembersRouteOptions {
  readonly own: PeerIdentity;
  readonly members: () => readonly Member[];
  readonly isConnectedTo: (id: bigint) => boolean;
  readonly token: string | undefined;
  readonly isStoreCorrupt: (() => boolean) | undefined;
}

/** `/members`: the members known to this one, ascending by ID. */
export function membersRoute(options: MembersRouteOptions): Http1Endpoint {
  const { own, members, isConnectedTo, token, isStoreCorrupt } = options;
  return (request, response) => {
    if (!allowOnly("GET", request, response)) return;
    response.setHeader(CLUSTER_ID_HEADER, hexId(own.clusterId));
    const connected = members().flatMap(({ id }) => (isConnectedTo(id) ? hexId(id) : []));
    response.setHeader(EVIDENCE_HEADERS.memberId, hexId(own.memberId));
    if (connected.length > 0) response.setHeader(EVIDENCE_HEADERS.connected, connected.join());
    if (token !== undefined) response.setHeader(EVIDENCE_HEADERS.token, token);
    if (own.restoreOffer !== undefined) response.setHeader(RESTORE_HEADER, own.restoreOffer);
    if (isStoreCorrupt?.()) response.setHeader(STORE_HEADER, "corrupt");
    respond(response, 200, "application/json", `[${members().map(encodeMember).join(",")}]\n`);
  };
}

/** `/raft/probing`: shows that the member is alive, and its clock. */
export function probingRoute(unixMs: () => number): Http1Endpoint {
  return (_request, response) => {
    const now = new Date(unixMs()).toISOString();
    respond(response, 200, "text/plain; charset=utf-8", `{"OK":true,"Now":"${now}"}\n`);
  };
}

/** The time of a member's last backup, followed by ` failing` while its backups fail. */
export const BACKUP_PATH = "/members/last-backup";

export interface LastBackup {
  /** When it was begun, in Unix milliseconds; 0 for none. */
  readonly lastMs: number;
  readonly isFailing: boolean;
}

/** Tells the other members when this one last saved a backup, and whether its backups fail. */
export function backupRoute(lastBackup: () => LastBackup | undefined): Http1Endpoint {
  return (request, response) => {
    if (!allowOnly("GET", request, response)) return;
    const last = lastBackup();
    if (last === undefined) respond(response, 404, "text/plain", "no backups here");
    else respond(response, 200, "text/plain", `${last.lastMs}${last.isFailing ? " failing" : ""}`);
  };
}

/** `busy` while a member defragments its store, or is about to; else `idle`. */
export const DEFRAGMENTATION_PATH = "/members/defragmentation";

export function defragmentationRoute(isBusy: () => boolean): Http1Endpoint {
  return (request, response) => {
    if (!allowOnly("GET", request, response)) return;
    respond(response, 200, "text/plain", isBusy() ? "busy" : "idle");
  };
}

/** The timeline of a member's backups, followed by the IDs of its cluster's members. */
export const TIMELINE_PATH = "/members/history";

export function timelineRoute(
  timeline: () => string | undefined,
  members: () => readonly Member[],
): Http1Endpoint {
  return (request, response) => {
    if (!allowOnly("GET", request, response)) return;
    const words = [timeline() ?? "unknown", ...members().map(({ id }) => hexId(id))];
    respond(response, 200, "text/plain", words.join(" "));
  };
}

/** Whether the cluster is being downgraded. */
export const DOWNGRADE_PATH = "/downgrade/enabled";

/** Requested by members before they start with an older store. */
export function downgradeRoute(
  own: PeerIdentity,
  isEnabled: () => Promise<boolean>,
): Http1Endpoint {
  return async (request, response) => {
    if (!allowOnly("GET", request, response)) return;
    response.setHeader(CLUSTER_ID_HEADER, hexId(own.clusterId));
    try {
      respond(response, 200, "text/plain", String(await isEnabled()));
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      respond(response, 500, "text/plain; charset=utf-8", `failed linearized read: ${text}\n`);
    }
  };
}
