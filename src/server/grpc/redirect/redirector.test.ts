// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ManualTimers } from "../../../../test/support/harness/manual-timers.ts";
import {
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  RangeRequest,
  TxnRequest,
  WatchService,
} from "../../../api/gen/etcdserverpb.ts";
import { REDIRECT_ERROR } from "../../../api/redirect-error.ts";
import { rpcErrors } from "../../../api/rpc-errors.ts";
import { silentLogger } from "../../../base/contracts/logger.ts";
import { HELD_MAX } from "../../../core/redirect/index.ts";
import type { ServingState } from "../../../core/replica/index.ts";
import {
  LocalCalls,
  Metadata,
  type Method,
  type StreamCall,
  type UnaryCall,
} from "../../h2/index.ts";
import { CallerKeys } from "../concurrency/caller-keys.ts";
import { IGNORE } from "../gate.ts";
import { Redirector } from "./redirector.ts";

const GO = { "user-agent": "grpc-go/1.83.2", "client-api-version": "3.7" };
const { put, range, txn, rangeStream } = KVService;
const UNARY = [put, range, txn, MaintenanceService.status, ClusterService.memberRemove];
const STREAMS = [WatchService.watch, LeaseService.leaseKeepAlive, rangeStream];
const REJECTED = REDIRECT_ERROR.message;
const EXPLAINED = expect.stringContaining("this member redirects its clients");

const callerInfoOf = (headers: Record<string, string>) => ({
  metadata: Metadata.of(Object.entries(headers)),
  peerAddress: "10.0.0.1:7",
  certificateName: undefined,
  deadlineMs: undefined,
});

/** A member whose handlers never respond. */
function member() {
  const timers = new ManualTimers();
  const handled: UnaryCall[] = [];
  const opened: StreamCall[] = [];
  const loop = {
    servingState: "serving" as ServingState,
    waitingReads: () =>
      handled
        .filter(({ path }) => path === range.path)
        .map((call) => ({ call, serve() {}, unserved() {} })),
  };
  const redirector = new Redirector({
    loop,
    servingState: () => loop.servingState,
    electionTimeoutMs: 1000,
    redirected() {},
    clock: timers.clock,
    timers,
    logger: silentLogger,
  });
  const methods = new Map<string, Method>();
  for (const { path } of UNARY)
    methods.set(path, { kind: "unary", handler: (call) => void handled.push(call) });
  const open = (call: StreamCall) => {
    opened.push(call);
    return IGNORE;
  };
  for (const { path } of STREAMS) methods.set(path, { kind: "stream", handler: open });
  const calls = LocalCalls.of(redirector.redirecting(methods), timers.clock);
  const call = (
    { path }: { path: string },
    headers: Record<string, string> = GO,
    request: Uint8Array = new Uint8Array(0),
  ) => {
    const result = { error: "", cancel: () => local.cancel() };
    const onEnd = (_code: number, message: string): void => {
      result.error = message;
    };
    const local = calls.begin(path, callerInfoOf(headers), {
      bufferedBytes: 0,
      onMessage: () => true,
      onEnd,
      onReleased() {},
    });
    local.send(request);
    local.halfClose();
    return result;
  };
  const become = (servingState: ServingState): void => {
    loop.servingState = servingState;
    redirector.onTurn();
  };
  return { timers, calls, handled, opened, call, become };
}

test("held writes and waiting reads are rejected, but not a write whose handler has run", () => {
  const { call, become, handled } = member();
  const proposed = call(put);
  become("waiting");
  const [held, read] = [call(put), call(range)];
  expect([held.error, read.error]).toEqual(["", ""]);
  become("stalled");
  become("serving");
  expect([proposed.error, held.error, read.error]).toEqual(["", REJECTED, EXPLAINED]);
  expect(handled.map(({ path }) => path)).toEqual([put.path, range.path]);
});

test.each([
  ["serving", 0],
  ["waiting", 3000],
] as const)("held writes of callers that still wait run once: %s after %i ms", (state, ms) => {
  const { call, become, handled, timers } = member();
  become("waiting");
  call(put).cancel();
  const kept = call(put);
  expect(handled).toEqual([]);
  timers.advance(ms);
  become(state);
  become("isolated");
  expect([handled.length, kept.error]).toEqual([1, ""]);
});

test("writes past the limit are not held", () => {
  const { call, become, handled } = member();
  become("waiting");
  for (let count = 0; count <= HELD_MAX; count++) call(put);
  expect(handled).toHaveLength(1);
});

test("other clients, local calls, administration and RangeStream reach their handlers", () => {
  const { call, become, handled, opened } = member();
  become("isolated");
  const requestRange = { key: Buffer.from("k"), serializable: true };
  call(put, { "user-agent": GO["user-agent"] });
  call(put, { ...GO, "user-agent": "etcdx" });
  call(range, GO, RangeRequest.encode(requestRange));
  call(txn, GO, TxnRequest.encode({ success: [{ requestRange }] }));
  call(txn, GO, Uint8Array.of(0xff));
  call(MaintenanceService.status);
  call(ClusterService.memberRemove);
  call(rangeStream);
  call(WatchService.watch, {});
  expect([handled.length, opened.length]).toEqual([7, 2]);
});

test("the read of a running lock keeps waiting", () => {
  const { calls, become, handled } = member();
  void new CallerKeys(calls, callerInfoOf(GO)).ask(range, {});
  become("isolated");
  expect(handled.map(({ ended }) => ended)).toEqual([false]);
});

test.each(["waiting", "stalled", "unreachable", "lagging", "isolated"] as const)(
  "a member that is %s neither ends, holds nor rejects a stream",
  (state) => {
    const { call, become, opened, timers } = member();
    const open = () => STREAMS.map((method) => call(method, { ...GO, hasleader: "true" }));
    open();
    become(state);
    // This call leaves, so the client has another member.
    call(put);
    timers.advance(2000);
    call(put);
    open();
    expect(opened.map(({ ended }) => ended)).toEqual(Array(6).fill(false));
  },
);

test.each([
  [rpcErrors.noLeader, ""],
  [rpcErrors.permissionDenied, REJECTED],
])("rejections wait for the next stream only after no leader: $message", (error, immediately) => {
  const { call, become, opened, timers } = member();
  call(WatchService.watch);
  become("lagging");
  opened[0]?.fail(error.code, error.message);
  const write = call(put);
  expect(write.error).toBe(immediately);
  timers.advance(550);
  expect(write.error).toBe(REJECTED);
});

test("after no leader, only the Go client's keep-alive streams wait for their handler", () => {
  const { call, become, opened, timers } = member();
  const { leaseKeepAlive } = LeaseService;
  become("isolated");
  for (let count = 0; count < 2; count++) {
    call(leaseKeepAlive);
    opened.pop()?.fail(rpcErrors.noLeader.code, rpcErrors.noLeader.message);
  }
  call(WatchService.watch);
  call(leaseKeepAlive, {});
  expect(opened.splice(0)).toHaveLength(2);
  call(leaseKeepAlive);
  call(leaseKeepAlive).cancel();
  timers.advance(249);
  expect(opened).toHaveLength(0);
  timers.advance(1);
  expect(opened.map(({ ended }) => ended)).toEqual([false]);
});

test("a call is admitted in its ninth attempt, and redirected again in the next fault", () => {
  const { call, become, timers } = member();
  become("stalled");
  const errors = Array.from({ length: 9 }, () => {
    timers.advance(25);
    return call(put).error;
  });
  expect(errors).toEqual([...Array(8).fill(REJECTED), ""]);
  become("serving");
  become("stalled");
  expect(call(put).error).toBe(REJECTED);
});
