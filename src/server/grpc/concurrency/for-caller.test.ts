// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { KVService } from "../../../api/gen/etcdserverpb.ts";
import { ElectionService } from "../../../api/gen/v3electionpb.ts";
import { LockService } from "../../../api/gen/v3lockpb.ts";
import { GrpcCode, type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import { systemClock } from "../../../platform/system-clock.ts";
import { LocalCalls, Metadata, type Method, type UnaryCall } from "../../h2/index.ts";
import { openAccess } from "../testing/open-access.ts";
import { electionMethods, electionStreams } from "./election.ts";
import { forCaller } from "./for-caller.ts";
import { lockMethods } from "./lock.ts";

/** The code of a call whose first read fails with this error. */
function codeAfter(
  { code, message }: RpcError,
  isStopping: boolean,
  path: string,
  request: Uint8Array,
) {
  const failing: Method = { kind: "unary", handler: (call) => call.fail(code, message) };
  const calls = LocalCalls.of(new Map([[KVService.range.path, failing]]), systemClock);
  const needs = {
    calls,
    access: openAccess(),
    isStopping: () => isStopping,
    mayHaveEtcdMembers: () => false,
  };
  const methods = new Map(electionStreams(needs));
  for (const [name, handler] of [...lockMethods(needs), ...electionMethods(needs)]) {
    methods.set(name, { kind: "unary", handler });
  }
  return codeOf(methods, path, request);
}

function codeOf(methods: Map<string, Method>, path: string, request: Uint8Array) {
  const caller = { peerAddress: "", certificateName: undefined, deadlineMs: undefined };
  return new Promise<number>((onEnd) => {
    const listener = { bufferedBytes: 0, onMessage: () => true, onEnd, onReleased: () => {} };
    const callerInfo = { ...caller, metadata: Metadata.of([]) };
    const call = LocalCalls.of(methods, systemClock).begin(path, callerInfo, listener);
    call.send(request);
    call.halfClose();
  });
}

const place = { name: Buffer.from("queue"), lease: 1n };
const { campaign, observe } = ElectionService;

test.each([
  [LockService.lock.path, LockService.lock.request.encode(place), GrpcCode.unknown],
  [campaign.path, campaign.request.encode(place), GrpcCode.unknown],
  [observe.path, observe.request.encode(place), GrpcCode.ok],
])("%s is unavailable only while its member stops", async (path, request, otherwise) => {
  for (const error of [rpcErrors.stopped, rpcErrors.timeout]) {
    expect(await codeAfter(error, true, path, request)).toBe(GrpcCode.unavailable);
  }
  expect(await codeAfter(rpcErrors.permissionDenied, true, path, request)).toBe(otherwise);
  expect(await codeAfter(rpcErrors.timeout, false, path, request)).toBe(otherwise);
});

test("the cleanup of a member that stops does not wait for a leader", async () => {
  const proposed = Promise.withResolvers<UnaryCall>();
  const txn: Method = { kind: "unary", handler: proposed.resolve };
  const needs = {
    calls: LocalCalls.of(new Map([[KVService.txn.path, txn]]), systemClock),
    access: openAccess(),
    isStopping: () => true,
    mayHaveEtcdMembers: () => false,
  };
  const [path, handler] = forCaller(needs, KVService.txn, (_keys, request, cleanup) =>
    cleanup.ask(KVService.txn, request),
  );
  const ended = codeOf(new Map([[path, { kind: "unary", handler }]]), path, Buffer.of());
  const call = await proposed.promise;
  expect(call.cannotWait).toBe(true);
  call.respond(Buffer.of());
  await ended;
});

test.each([true, false])(
  "whether a cleanup is prompt follows the members at its time: %s",
  async (hasEtcd) => {
    const proposed = Promise.withResolvers<UnaryCall>();
    const txn: Method = { kind: "unary", handler: proposed.resolve };
    const calls = LocalCalls.of(new Map([[KVService.txn.path, txn]]), systemClock);
    let isMixed = !hasEtcd;
    const needs = {
      calls,
      access: openAccess(),
      isStopping: () => false,
      mayHaveEtcdMembers: () => isMixed,
    };
    const [path, handler] = forCaller(needs, KVService.txn, (_keys, request, cleanup) => {
      isMixed = hasEtcd;
      return cleanup.ask(KVService.txn, request);
    });
    const ended = codeOf(new Map([[path, { kind: "unary", handler }]]), path, Buffer.of());
    const call = await proposed.promise;
    expect([call.cannotWait, call.hasClientLeft?.() ?? false]).toEqual([hasEtcd, false]);
    // A cleanup that waits is withdrawn when a member returns as etcd.
    isMixed = true;
    expect(call.hasClientLeft?.() ?? false).toBe(!hasEtcd);
    call.respond(Buffer.of());
    expect(await ended).toBe(GrpcCode.ok);
  },
);

test.each([
  ["fails", rpcErrors.timeout, false, [rpcErrors.timeout.message]],
  ["fails during a stop", rpcErrors.stopped, true, []],
  ["succeeds", undefined, false, []],
])("whether a cleanup that %s is reported", async (_, error, isStopping, expected) => {
  const txn: Method = {
    kind: "unary",
    handler: (call) => (error ? call.fail(error.code, error.message) : call.respond(Buffer.of())),
  };
  const reported: string[] = [];
  const needs = {
    calls: LocalCalls.of(new Map([[KVService.txn.path, txn]]), systemClock),
    access: openAccess(),
    isStopping: () => isStopping,
    mayHaveEtcdMembers: () => true,
    cleanupFailed: (_: string, failure: unknown) => reported.push((failure as Error).message),
  };
  const [path, handler] = forCaller(needs, KVService.txn, (_keys, request, cleanup) =>
    cleanup.ask(KVService.txn, request),
  );
  await codeOf(new Map([[path, { kind: "unary", handler }]]), path, Buffer.of());
  expect(reported).toEqual(expected);
});
