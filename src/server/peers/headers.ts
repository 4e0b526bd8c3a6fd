// SPDX-License-Identifier: Apache-2.0

import type { IncomingHttpHeaders } from "node:http";
import { ETCD_VERSION, MIN_CLUSTER_VERSION } from "../../api/versions.ts";
import { isSameFingerprint } from "../../core/startup/index.ts";

export const CLUSTER_ID_HEADER = "X-Etcd-Cluster-ID";
export const VERSION_HEADER = "X-Server-Version";
const MIN_VERSION_HEADER = "X-Min-Cluster-Version";
const FROM_HEADER = "X-Server-From";
const FINGERPRINT_HEADER = "X-Etcdx-Origin";
/** The member that dials a stream accepts batches of renewals on it, in this version of their format. */
const RENEWALS_HEADER = "X-Etcdx-Renewals";
const RENEWALS_VERSION = "1";
/** The memory that the member that dials a stream has for the changes of one entry. */
const ENTRY_BYTES_HEADER = "X-Etcdx-Entry-Bytes";
const TO_HEADER = "X-Raft-To";
const PEER_URLS_HEADER = "X-PeerURLs";
/** The version of a sender without a version header: the last release without it. */
const VERSION_WITHOUT_HEADER = "2.0.0";

/** A member's identity for its peers. */
export interface PeerIdentity {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** Its peer URLs. */
  readonly peerUrls: readonly string[];
  /** The state that its cluster was bootstrapped or restored with, if it knows that. */
  readonly initialFingerprint?: string | undefined;
  /** Its encoded `RestoreOffer`, if it has begun its cluster with other restored members. */
  readonly restoreOffer?: string | undefined;
  /** Its memory for the changes of one entry, if the others must keep to that. */
  readonly entryBytesMax?: number | undefined;
}

/** A rejected request, with etcd's status and text. */
export interface PeerRefusal {
  readonly status: number;
  readonly text: string;
}

/** IDs travel in hex without leading zeros. */
export function hexId(id: bigint): string {
  return id.toString(16);
}

/** Reads an ID of 64 bits; undefined for anything else. */
export function parseHexId(text: string | undefined): bigint | undefined {
  return text !== undefined && /^[0-9a-f]{1,16}$/i.test(text) ? BigInt(`0x${text}`) : undefined;
}

/** The headers of every request to a peer; `to` is the receiver when dialling a stream. */
export function requestHeaders(own: PeerIdentity, to?: bigint): Record<string, string> {
  const headers: Record<string, string> = {
    [FROM_HEADER]: hexId(own.memberId),
    [VERSION_HEADER]: ETCD_VERSION,
    [MIN_VERSION_HEADER]: MIN_CLUSTER_VERSION,
    [CLUSTER_ID_HEADER]: hexId(own.clusterId),
    [PEER_URLS_HEADER]: own.peerUrls.join(","),
  };
  if (to !== undefined) {
    headers[TO_HEADER] = hexId(to);
    headers[RENEWALS_HEADER] = RENEWALS_VERSION;
    if (own.entryBytesMax !== undefined) headers[ENTRY_BYTES_HEADER] = String(own.entryBytesMax);
  }
  if (own.initialFingerprint !== undefined) headers[FINGERPRINT_HEADER] = own.initialFingerprint;
  return headers;
}

/** The headers of a request that has one message as its body. */
export function postHeaders(own: PeerIdentity): Record<string, string> {
  return { ...requestHeaders(own), "Content-Type": "application/protobuf" };
}

/** The sender of a request, and its peer URLs. */
export interface Sender {
  readonly id: bigint | undefined;
  readonly peerUrls: readonly string[];
  readonly initialFingerprint?: string | undefined;
}

export function senderOf(headers: IncomingHttpHeaders): Sender {
  const urls = headerText(headers, PEER_URLS_HEADER) ?? "";
  return {
    id: parseHexId(headerText(headers, FROM_HEADER)),
    peerUrls: urls.split(",").filter((url) => url !== ""),
    initialFingerprint: headerText(headers, FINGERPRINT_HEADER),
  };
}

export function addresseeOf(headers: IncomingHttpHeaders): string | undefined {
  return headerText(headers, TO_HEADER);
}

export function acceptsRenewals(headers: IncomingHttpHeaders): boolean {
  return headerText(headers, RENEWALS_HEADER) === RENEWALS_VERSION;
}

/** Infinite for a sender that names no limit, as etcd does. */
export function entryBytesMaxOf(headers: IncomingHttpHeaders): number {
  const text = headerText(headers, ENTRY_BYTES_HEADER) ?? "";
  return /^[1-9]\d{0,15}$/.test(text) ? Number(text) : Number.POSITIVE_INFINITY;
}

/** The checks of version and cluster that come before all others. */
export function refusalOf(
  headers: IncomingHttpHeaders,
  own: PeerIdentity,
): PeerRefusal | undefined {
  const version = minorOf(headerText(headers, VERSION_HEADER));
  const minimum = minorOf(headerText(headers, MIN_VERSION_HEADER));
  const isCompatible =
    version !== undefined &&
    minimum !== undefined &&
    version >= (minorOf(MIN_CLUSTER_VERSION) ?? 0) &&
    minimum <= (minorOf(ETCD_VERSION) ?? 0);
  if (!isCompatible) return { status: 412, text: "incompatible version" };
  const refusal = clusterRefusal(headers, own);
  if (
    refusal !== undefined ||
    isSameFingerprint(headerText(headers, FINGERPRINT_HEADER), own.initialFingerprint)
  )
    return refusal;
  return { status: 412, text: "the members were not restored from the same snapshot" };
}

export function clusterRefusal(
  headers: IncomingHttpHeaders,
  { clusterId }: PeerIdentity,
): PeerRefusal | undefined {
  if (headerText(headers, CLUSTER_ID_HEADER) === hexId(clusterId)) return undefined;
  return { status: 412, text: "cluster ID mismatch" };
}

/** Major and minor version as one increasing number; undefined for an invalid text. */
function minorOf(version = VERSION_WITHOUT_HEADER): number | undefined {
  const parts = /^(\d{1,4})\.(\d{1,4})\.\d+/.exec(version);
  return parts === null ? undefined : Number(parts[1]) * 10_000 + Number(parts[2]);
}

function headerText(headers: IncomingHttpHeaders, name: string): string | undefined {
  const value = headers[name.toLowerCase()];
  return typeof value === "string" ? value : value?.[0];
}
