// SPDX-License-Identifier: Apache-2.0

import { canonicalEncoding } from "../../api/canonical-encoding.ts";
import {
  AlarmRequest,
  CompactionRequest,
  Compare,
  DeleteRangeRequest,
  DowngradeVersionTestRequest,
  LeaseCheckpointRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from "../../api/gen/etcdserverpb.ts";
import {
  ClusterMemberAttrSetRequest,
  ClusterVersionSetRequest,
  DowngradeInfoSetRequest,
} from "../../api/gen/membershippb.ts";
import type { MessageCodec } from "../../api/message-codec.ts";
import { encodeText } from "../../base/byte-text.ts";
import { WireError, WireReader } from "../../base/wire-reader.ts";
import type { WireWriter } from "../../base/wire-writer.ts";
import { type Caller, NOBODY } from "../auth/index.ts";
import type { MemberChange } from "../membership/index.ts";
import { type AuthRequest, authCodecs, authFields, readAuthRequest } from "./auth-request.ts";
import { decodeV2Request } from "./v2-request.ts";

const TAGS = { compare: 0x0a, success: 0x12, failure: 0x1a, requestTxn: 0x22 } as const;

/** The requests in normal entries that this member executes. */
export type Request =
  | { readonly kind: "range"; readonly range: RangeRequest }
  | { readonly kind: "put"; readonly put: PutRequest }
  | { readonly kind: "deleteRange"; readonly deleteRange: DeleteRangeRequest }
  | { readonly kind: "txn"; readonly txn: TxnRequest }
  | { readonly kind: "compaction"; readonly compaction: CompactionRequest }
  | { readonly kind: "leaseGrant"; readonly grant: LeaseGrantRequest }
  | { readonly kind: "leaseRevoke"; readonly id: bigint }
  | { readonly kind: "leaseCheckpoint"; readonly checkpoint: LeaseCheckpointRequest }
  | { readonly kind: "alarm"; readonly alarm: AlarmRequest }
  | { readonly kind: "clusterVersionSet"; readonly version: string }
  | { readonly kind: "clusterMemberAttrSet"; readonly attributes: ClusterMemberAttrSetRequest }
  | { readonly kind: "downgradeInfoSet"; readonly downgrade: DowngradeInfoSetRequest }
  | { readonly kind: "downgradeVersionTest" }
  | AuthRequest
  /** Changes or reads of keys of the version 2 API, in logs of 3.4 and 3.5: do nothing. */
  | { readonly kind: "v2Keys" | "v2Read" }
  /** Travels as a conf change of its own type, not as a normal entry. */
  | { readonly kind: "memberChange"; readonly change: MemberChange }
  | { readonly kind: "unsupported"; readonly field: number };

export type RequestKind = Exclude<
  Request["kind"],
  "v2Keys" | "v2Read" | "memberChange" | "unsupported"
>;

/** Field numbers of `InternalRaftRequest`. */
const fields: Readonly<Record<RequestKind, number>> = {
  ...authFields,
  range: 3,
  put: 4,
  deleteRange: 5,
  txn: 6,
  compaction: 7,
  leaseGrant: 8,
  leaseRevoke: 9,
  alarm: 10,
  leaseCheckpoint: 11,
  clusterVersionSet: 1300,
  clusterMemberAttrSet: 1301,
  downgradeInfoSet: 1302,
  downgradeVersionTest: 9900,
};
const codecs: Readonly<Record<RequestKind, MessageCodec<object>>> = {
  ...authCodecs,
  range: RangeRequest,
  put: PutRequest,
  deleteRange: DeleteRangeRequest,
  txn: TxnRequest,
  compaction: CompactionRequest,
  leaseGrant: LeaseGrantRequest,
  leaseRevoke: LeaseRevokeRequest,
  alarm: AlarmRequest,
  leaseCheckpoint: LeaseCheckpointRequest,
  clusterVersionSet: ClusterVersionSetRequest,
  clusterMemberAttrSet: ClusterMemberAttrSetRequest,
  downgradeInfoSet: DowngradeInfoSetRequest,
  downgradeVersionTest: DowngradeVersionTestRequest,
};
const V2_FIELD = 2;
const HEADER_FIELD = 100;
const LEGACY_ID_FIELD = 1;
/** Header fields: the caller, and the auth revision at which its permission was checked. */
const USERNAME_TAG = (2 << 3) | 2;
const AUTH_REVISION_TAG = 3 << 3;
const TWO_32 = 2 ** 32;

/** A 64-bit ID as two unsigned halves. */
export interface IdHalves {
  readonly low: number;
  readonly high: number;
}

/** The message of a request as etcd would propose it, however the client has encoded it. */
export function canonicalRequest(kind: RequestKind, message: Uint8Array): Uint8Array {
  return canonicalEncoding(codecs[kind], message);
}

/**
 * Writes the entry data of a request: its encoded message, unchanged, and a header with the ID and
 * the caller. Fields are written in ascending order, as in Go. Returns the start of the message.
 */
export function writeRequest(
  writer: WireWriter,
  kind: RequestKind,
  message: Uint8Array,
  id: IdHalves,
  caller: Caller = NOBODY,
): number {
  const field = fields[kind];
  if (field > HEADER_FIELD) writeHeader(writer, id, caller);
  writer.uint32((field << 3) | 2);
  writer.uint32(message.length);
  const start = writer.length;
  writer.raw(message);
  if (field < HEADER_FIELD) writeHeader(writer, id, caller);
  return start;
}

function writeHeader(writer: WireWriter, { low, high }: IdHalves, caller: Caller): void {
  writer.uint32((HEADER_FIELD << 3) | 2);
  const start = writer.open();
  writer.uint32(8);
  writer.varint64(low, high);
  if (caller !== NOBODY) writeCaller(writer, caller);
  writer.close(start);
}

function writeCaller(writer: WireWriter, { username, authRevision }: Caller): void {
  if (username !== "") {
    writer.uint32(USERNAME_TAG);
    writer.bytes(encodeText(username));
  }
  if (authRevision > 0) {
    writer.uint32(AUTH_REVISION_TAG);
    writer.varint64(authRevision % TWO_32, Math.floor(authRevision / TWO_32));
  }
}

export interface DecodedRequest {
  readonly id: bigint;
  readonly caller: Caller;
  readonly request: Request;
}

/**
 * Reads entry data, including that of 3.4 and 3.5; throws a `WireError` on bytes that no member can
 * have proposed.
 */
export function decodeRequest(data: Uint8Array): DecodedRequest {
  try {
    return decodeInternal(data);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    // The path of a bare version 2 request never parses as the message of that field.
    return { caller: NOBODY, ...decodeV2Request(data) };
  }
}

function decodeInternal(data: Uint8Array): DecodedRequest {
  const reader = WireReader.lenient(data);
  let id = 0n;
  let caller = NOBODY;
  let request: Request | undefined;
  while (reader.position < reader.end) {
    const tag = reader.uint32();
    const field = tag >>> 3;
    if ((tag & 7) !== 2) {
      if (field === LEGACY_ID_FIELD && (tag & 7) === 0) {
        const legacy = reader.uint64();
        if (id === 0n) id = legacy;
      } else reader.skip(tag);
    } else if (field === HEADER_FIELD) {
      const header = readHeader(reader.nested());
      id = header.id || id;
      caller = header.caller;
    } else if (field === fields.txn)
      request = { kind: "txn", txn: readTxnOfAnyDepth(reader.wrapped()) };
    else request = readField(field, reader.wrapped());
  }
  return { id, caller, request: request ?? { kind: "unsupported", field: 0 } };
}

/** The ID of an entry that `writeRequest` has written, and its transaction if it is one, undecoded. */
export function peekRequest(data: Uint8Array): { id: bigint; txn: Uint8Array | undefined } {
  const reader = new WireReader(data);
  let id = 0n;
  let txn: Uint8Array | undefined;
  while (reader.position < reader.end) {
    const tag = reader.uint32();
    if (tag >>> 3 === HEADER_FIELD) id = readHeader(reader.nested()).id;
    else if (tag >>> 3 === fields.txn) txn = reader.bytes();
    else reader.skip(tag);
  }
  return { id, txn };
}

function readHeader(reader: WireReader): { readonly id: bigint; readonly caller: Caller } {
  let id = 0n;
  let username = "";
  let authRevision = 0;
  while (reader.position < reader.end) {
    const tag = reader.uint32();
    if (tag === 8) id = reader.uint64();
    else if (tag === USERNAME_TAG) username = reader.string();
    else if (tag === AUTH_REVISION_TAG) authRevision = reader.uint64Number();
    else reader.skip(tag);
  }
  if (username === "" && authRevision === 0) return { id, caller: NOBODY };
  return { id, caller: { username, authRevision } };
}

/** Reads a client's message strictly, before it is proposed. Byte fields share memory with `message`. */
export function readRequest(kind: RequestKind, message: Uint8Array): Request {
  return readField(fields[kind], new WireReader(message));
}

function readField(field: number, body: WireReader): Request {
  switch (field) {
    case fields.range:
      return { kind: "range", range: RangeRequest.read(body) };
    case fields.put:
      return { kind: "put", put: PutRequest.read(body) };
    case fields.deleteRange:
      return { kind: "deleteRange", deleteRange: DeleteRangeRequest.read(body) };
    case fields.txn:
      return { kind: "txn", txn: TxnRequest.read(body) };
    case fields.compaction:
      return { kind: "compaction", compaction: CompactionRequest.read(body) };
    case fields.leaseGrant:
      return { kind: "leaseGrant", grant: LeaseGrantRequest.read(body) };
    case fields.leaseRevoke:
      return { kind: "leaseRevoke", id: LeaseRevokeRequest.read(body).ID };
    case fields.alarm:
      return { kind: "alarm", alarm: AlarmRequest.read(body) };
    case fields.leaseCheckpoint:
      return { kind: "leaseCheckpoint", checkpoint: LeaseCheckpointRequest.read(body) };
    case fields.clusterVersionSet:
      return { kind: "clusterVersionSet", version: ClusterVersionSetRequest.read(body).ver };
    case fields.clusterMemberAttrSet:
      return { kind: "clusterMemberAttrSet", attributes: ClusterMemberAttrSetRequest.read(body) };
    case fields.downgradeInfoSet:
      return { kind: "downgradeInfoSet", downgrade: DowngradeInfoSetRequest.read(body) };
    case fields.downgradeVersionTest:
      return { kind: "downgradeVersionTest" };
    case V2_FIELD:
      return decodeV2Request(body.buffer.subarray(body.position, body.end)).request;
    default:
      return readAuthRequest(field, body) ?? { kind: "unsupported", field };
  }
}

/** etcd commits transactions that are nested as deeply as its `--max-txn-ops`, which can exceed the stack. */
function readTxnOfAnyDepth(reader: WireReader): TxnRequest {
  const start = reader.position;
  try {
    return TxnRequest.read(reader);
  } catch (error) {
    if (!(error instanceof WireError && error.isTooDeep)) throw error;
  }
  reader.position = start;
  const outermost = TxnRequest.create();
  const unread: Unread = [[outermost, reader]];
  for (const [txn, body] of unread) {
    while (body.position < body.end) {
      const tag = body.tag();
      if (tag === TAGS.compare) txn.compare.push(Compare.read(body.wrapped()));
      else if (tag === TAGS.success) txn.success.push(readOperation(body.wrapped(), unread));
      else if (tag === TAGS.failure) txn.failure.push(readOperation(body.wrapped(), unread));
      else body.skip(tag);
    }
  }
  return outermost;
}

/** Transactions that are still empty, each with the reader of its fields. */
type Unread = [TxnRequest, WireReader][];

/** etcd writes the one request of an operation before any unknown field. */
function readOperation(body: WireReader, unread: Unread): RequestOp {
  if (body.buffer[body.position] !== TAGS.requestTxn) return RequestOp.read(body);
  body.position++;
  const requestTxn = TxnRequest.create();
  unread.push([requestTxn, body.wrapped()]);
  return RequestOp.create({ requestTxn });
}
