// SPDX-License-Identifier: Apache-2.0

import { encodeMember, type Member } from "../../core/membership/index.ts";
import { allowOnly, type Http1Endpoint, respond } from "../http/index.ts";
import { CLUSTER_ID_HEADER, hexId, type PeerIdentity } from "./headers.ts";

/** `corrupt` in the response to `/members` of a member that serves with a corrupt store. */
export const STORE_HEADER = "X-Etcdx-Store";

/** `/members`: the members known to this one, ascending by ID. */
export function membersRoute(
  own: PeerIdentity,
  members: () => readonly Member[],
  isStoreCorrupt: () => boolean = () => false,
): Http1Endpoint {
  return (request, response) => {
    if (!allowOnly("GET", request, response)) return;
    response.setHeader(CLUSTER_ID_HEADER, hexId(own.clusterId));
    if (isStoreCorrupt()) response.setHeader(STORE_HEADER, "corrupt");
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
