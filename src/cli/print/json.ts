// SPDX-License-Identifier: Apache-2.0

import type { Permission } from "../../api/gen/authpb.ts";
import type {
  DeleteRangeResponse,
  HashKVResponse,
  LeaseStatus,
  LeaseTimeToLiveResponse,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  ResponseOp,
  StatusResponse,
  TxnResponse,
  WatchResponse,
} from "../../api/gen/etcdserverpb.ts";
import type { Event, KeyValue } from "../../api/gen/mvccpb.ts";
import { headerMember, headerMembers, headerObject } from "./json-header.ts";
import { alarmsJson, membersJson } from "./json-members.ts";
import {
  type JsonMember,
  jsonBytes,
  jsonList,
  jsonNumber,
  jsonObject,
  jsonString,
  jsonText,
  jsonTrue,
  listParts,
  objectParts,
} from "./json-text.ts";
import { longText } from "./long-text.ts";
import type { EndpointHealth, Printer, PrintOptions } from "./printable.ts";
import { asJsonPart } from "./range-parts.ts";

/**
 * One compact line per answer: names of the wire format, numbers unquoted, bytes in base64; `hex`
 * applies only to members.
 */
export function jsonPrinter({ hex, textCharsMax }: PrintOptions): Printer {
  const long = (parts: readonly string[]): string | Uint8Array =>
    longText([...parts, "\n"], textCharsMax);
  return {
    get: (part) => asJsonPart(rangeLine(part), part),
    put: (response) => `${put(response)}\n`,
    del: (response) => long(del(response)),
    txn: (response) => long(txn(response)),
    watch: (response) => long(watch(response)),
    leaseGrant: ({ header, ID, TTL, error }) =>
      flat(header, [`"ID":${ID}`, `"TTL":${TTL}`, `"Error":${jsonString(error)}`]),
    leaseRevoke: (answer) => `${jsonObject([headerMember(answer.header)])}\n`,
    leaseTimeToLive: ({ response }) => flat(response.header, timeToLive(response)),
    leaseList: ({ header, leases }) => flat(header, [`"leases":[${leases.map(lease).join(",")}]`]),
    leaseKeepAlive: ({ header, ID, TTL }) => flat(header, [`"ID":${ID}`, `"TTL":${TTL}`]),
    memberAdd: (response) => `${membersJson(response, hex)}\n`,
    memberRemove: ({ response }) => `${membersJson(response, hex)}\n`,
    memberUpdate: ({ response }) => `${membersJson(response, hex)}\n`,
    memberPromote: ({ response }) => `${membersJson(response, hex)}\n`,
    memberList: (response) => `${membersJson(response, hex)}\n`,
    alarm: (response) => `${alarmsJson(response)}\n`,
    moveLeader: ({ response }) => `${jsonObject([headerMember(response.header)])}\n`,
    downgrade: ({ response: { header, version } }) =>
      answer(header, [jsonText("version", version)]),
    authStatus: ({ header, enabled, authRevision }) =>
      answer(header, [jsonTrue("enabled", enabled), jsonNumber("authRevision", authRevision)]),
    authChange: ({ header }) => answer(header, []),
    userGet: ({ response: { header, roles } }) => answer(header, [names("roles", roles)]),
    userList: ({ header, users }) => answer(header, [names("users", users)]),
    roleGet: ({ response: { header, perm } }) =>
      answer(header, [jsonList("perm", perm.map(permission))]),
    roleList: ({ header, roles }) => answer(header, [names("roles", roles)]),
    endpointHealth: (list) => `[${list.map(health).join(",")}]\n`,
    endpointStatus: (list) =>
      listOrNull(list.map((item) => endpointObject(item.endpoint, "Status", status(item.status)))),
    endpointHashKv: (list) =>
      listOrNull(list.map((item) => endpointObject(item.endpoint, "HashKV", hashKv(item.hashKv)))),
  };
}

function answer(header: ResponseHeader | undefined, members: readonly JsonMember[]): string {
  return `${jsonObject([headerMember(header), ...members])}\n`;
}

function names(key: string, list: readonly string[]): JsonMember {
  return jsonList(key, list.map(jsonString));
}

function permission({ permType, key, rangeEnd }: Permission): string {
  return jsonObject([
    jsonNumber("permType", permType),
    jsonBytes("key", key),
    jsonBytes("range_end", rangeEnd),
  ]);
}

/** An answer in the client library's own type: the header's fields are inlined. */
function flat(value: ResponseHeader | undefined, members: readonly string[]): string {
  return `${jsonObject([...(value === undefined ? [] : headerMembers(value)), ...members])}\n`;
}

function timeToLive({ ID, TTL, grantedTTL, keys }: LeaseTimeToLiveResponse): string[] {
  const list = keys.length === 0 ? "null" : `[${keys.map(base64).join(",")}]`;
  return [`"id":${ID}`, `"ttl":${TTL}`, `"granted-ttl":${grantedTTL}`, `"keys":${list}`];
}

function base64(bytes: Uint8Array): string {
  return `"${Buffer.from(bytes).toString("base64")}"`;
}

function lease({ ID }: LeaseStatus): string {
  return `{"id":${ID}}`;
}

function pair(kv: KeyValue): string {
  return jsonObject([
    jsonBytes("key", kv.key),
    jsonNumber("create_revision", kv.createRevision),
    jsonNumber("mod_revision", kv.modRevision),
    jsonNumber("version", kv.version),
    jsonBytes("value", kv.value),
    jsonNumber("lease", kv.lease),
  ]);
}

function optionalPair(key: string, kv: KeyValue | undefined): JsonMember {
  return kv === undefined ? undefined : `"${key}":${pair(kv)}`;
}

export function rangeLine(response: RangeResponse): string {
  return `${range(response).join("")}\n`;
}

function range(response: RangeResponse): string[] {
  return objectParts([
    headerMember(response.header),
    listParts("kvs", response.kvs.map(pair)),
    jsonTrue("more", response.more),
    jsonNumber("count", response.count),
  ]);
}

function put(response: PutResponse): string {
  return jsonObject([headerMember(response.header), optionalPair("prev_kv", response.prevKv)]);
}

function del(response: DeleteRangeResponse): string[] {
  return objectParts([
    headerMember(response.header),
    jsonNumber("deleted", response.deleted),
    listParts("prev_kvs", response.prevKvs.map(pair)),
  ]);
}

function txn(response: TxnResponse): string[] {
  return objectParts([
    headerMember(response.header),
    jsonTrue("succeeded", response.succeeded),
    listParts("responses", response.responses.map(operation)),
  ]);
}

function operation(value: ResponseOp): string[] {
  const { responseRange, responsePut, responseDeleteRange, responseTxn } = value;
  const member = (key: string, parts: readonly string[]): string[] => [
    `{"Response":{"${key}":`,
    ...parts,
    "}}",
  ];
  if (responseRange !== undefined) return member("response_range", range(responseRange));
  if (responsePut !== undefined) return member("response_put", [put(responsePut)]);
  if (responseDeleteRange !== undefined) {
    return member("response_delete_range", del(responseDeleteRange));
  }
  if (responseTxn !== undefined) return member("response_txn", txn(responseTxn));
  return ['{"Response":null}'];
}

// Watch answers are printed from the client library's own type, hence Go's field names, with all
// fields included.
function watch(response: WatchResponse): string[] {
  return objectParts([
    `"Header":${response.header === undefined ? "{}" : headerObject(response.header)}`,
    listParts("Events", response.events.map(event)) ?? '"Events":null',
    `"CompactRevision":${response.compactRevision}`,
    `"Canceled":${response.canceled}`,
    `"Created":${response.created}`,
    '"CancelReason":""',
  ]);
}

function event(value: Event): string {
  return jsonObject([
    jsonNumber("type", value.type),
    optionalPair("kv", value.kv),
    optionalPair("prev_kv", value.prevKv),
  ]);
}

function health(item: EndpointHealth): string {
  return jsonObject([
    `"endpoint":${jsonString(item.endpoint)}`,
    `"health":${item.health}`,
    `"took":${jsonString(item.took)}`,
    jsonText("error", item.error),
  ]);
}

function endpointObject(endpoint: string, key: string, value: string): string {
  return jsonObject([`"Endpoint":${jsonString(endpoint)}`, `"${key}":${value}`]);
}

function listOrNull(items: readonly string[]): string {
  return items.length === 0 ? "null\n" : `[${items.join(",")}]\n`;
}

function status(value: StatusResponse): string {
  const { downgradeInfo } = value;
  const downgrade =
    downgradeInfo === undefined
      ? undefined
      : `"downgradeInfo":${jsonObject([
          jsonTrue("enabled", downgradeInfo.enabled),
          jsonText("targetVersion", downgradeInfo.targetVersion),
        ])}`;
  return jsonObject([
    headerMember(value.header),
    jsonText("version", value.version),
    jsonNumber("dbSize", value.dbSize),
    jsonNumber("leader", value.leader),
    jsonNumber("raftIndex", value.raftIndex),
    jsonNumber("raftTerm", value.raftTerm),
    jsonNumber("raftAppliedIndex", value.raftAppliedIndex),
    jsonList("errors", value.errors.map(jsonString)),
    jsonNumber("dbSizeInUse", value.dbSizeInUse),
    jsonTrue("isLearner", value.isLearner),
    jsonText("storageVersion", value.storageVersion),
    jsonNumber("dbSizeQuota", value.dbSizeQuota),
    downgrade,
  ]);
}

function hashKv(value: HashKVResponse): string {
  return jsonObject([
    headerMember(value.header),
    jsonNumber("hash", value.hash),
    jsonNumber("compact_revision", value.compactRevision),
    jsonNumber("hash_revision", value.hashRevision),
  ]);
}
