// SPDX-License-Identifier: Apache-2.0
//
// Each field of a response must affect the output of the formats that show whole responses. If a test fails after
// a change of `proto`, print the field as etcdctl does, or list it here if etcdctl omits it.

import { expect, test } from "vitest";
import * as api from "../../src/api/gen/etcdserverpb.ts";
import type { MessageCodec } from "../../src/api/message-codec.ts";
import type { Printer } from "../../src/cli/print/printable.ts";
import { createPrinter } from "../../src/cli/print/printer.ts";
import { everyField, fieldPaths } from "../support/harness/every-field.ts";

/** The response behind each method of a printer. */
const RESPONSES: Record<Exclude<keyof Printer, "endpointHealth">, MessageCodec<object>> = {
  get: api.RangeResponse,
  put: api.PutResponse,
  del: api.DeleteRangeResponse,
  txn: api.TxnResponse,
  watch: api.WatchResponse,
  leaseGrant: api.LeaseGrantResponse,
  leaseRevoke: api.LeaseRevokeResponse,
  leaseTimeToLive: api.LeaseTimeToLiveResponse,
  leaseList: api.LeaseLeasesResponse,
  leaseKeepAlive: api.LeaseKeepAliveResponse,
  memberAdd: api.MemberAddResponse,
  memberRemove: api.MemberRemoveResponse,
  memberUpdate: api.MemberUpdateResponse,
  memberPromote: api.MemberPromoteResponse,
  memberList: api.MemberListResponse,
  alarm: api.AlarmResponse,
  moveLeader: api.MoveLeaderResponse,
  downgrade: api.DowngradeResponse,
  authStatus: api.AuthStatusResponse,
  authChange: api.AuthUserAddResponse,
  userGet: api.AuthUserGetResponse,
  userList: api.AuthUserListResponse,
  roleGet: api.AuthRoleGetResponse,
  roleList: api.AuthRoleListResponse,
  endpointStatus: api.StatusResponse,
  endpointHashKv: api.HashKVResponse,
};

/** The argument of any method: some take the response itself, and others an object or a list that has it. */
function argumentOf(method: string, response: object): never {
  const isListed = method.startsWith("endpoint");
  const listed = [{ endpoint: "e", status: response, hashKv: response }];
  return (isListed ? listed : { ...response, response }) as never;
}

const OF_WATCH = ["watch.watch_id", "watch.cancel_reason", "watch.fragment"];
const OF_FIELDS = [
  ...OF_WATCH,
  ...["watch.created", "watch.canceled", "watch.compact_revision", "txn.responses.response_txn"],
  ...["leaseGrant.error", "endpointStatus.raftTerm", "endpointHashKv.compact_revision"],
];
const OF_PROTOBUF = [
  ...OF_WATCH,
  ...["ID", "TTL", "error"].map((name) => `leaseGrant.${name}`),
  ...["ID", "TTL", "grantedTTL", "keys"].map((name) => `leaseTimeToLive.${name}`),
  ...["leaseList.leases", "leaseKeepAlive.ID", "leaseKeepAlive.TTL"],
];
const JSON_FILES = "cli/print/json.ts, json-header.ts and json-members.ts";

test.each([
  [JSON_FILES, "json", false, OF_WATCH],
  [JSON_FILES, "json", true, OF_WATCH],
  ["cli/print/fields.ts", "fields", false, OF_FIELDS],
  ["cli/print/protobuf.ts", "protobuf", false, OF_PROTOBUF],
] as const)("%s: every field is printed (%s, hex: %s)", async (_, format, hex, omitted) => {
  const printer = await createPrinter(format, { hex, valueOnly: false });
  const unprinted = Object.entries(RESPONSES).flatMap(([method, codec]) => {
    const print = printer[method as keyof Printer];
    if (print === undefined) return [];
    const output = (without?: string) =>
      Buffer.from(print(argumentOf(method, everyField(codec, without))));
    return fieldPaths(codec.typeName)
      .filter((path) => output(path).equals(output()))
      .map((path) => `${method}.${path}`);
  });
  const isOmitted = (path: string, name: string) => path === name || path.startsWith(`${name}.`);
  expect(unprinted.filter((path) => !omitted.some((name) => isOmitted(path, name)))).toEqual([]);
  expect(omitted.filter((name) => !unprinted.some((path) => isOmitted(path, name)))).toEqual([]);
});
