// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ManualTimers } from "../../../../test/support/harness/manual-timers.ts";
import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  RangeRequest,
  TxnRequest,
  WatchService,
} from "../../../api/gen/etcdserverpb.ts";
import { type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import { stallErrors } from "../../../api/stall-errors.ts";
import { silentLogger } from "../../../base/contracts/logger.ts";
import type { ServingState } from "../../../core/replica/index.ts";
import {
  LocalCalls,
  Metadata,
  type Method,
  type StreamCall,
  UNPROCESSED,
  type UnaryCall,
} from "../../h2/index.ts";
import { CallerKeys } from "../concurrency/caller-keys.ts";
import { IGNORE } from "../gate.ts";
import { HELD_MAX, Redirector } from "./redirector.ts";

const GO = { "user-agent": "grpc-go/1.83.2", "client-api-version": "3.7" };
const { put, range, txn, rangeStream } = KVService;
const UNARY = [
  put,
  range,
  txn,
  MaintenanceService.status,
  ClusterService.memberRemove,
  AuthService.authenticate,
];
const STREAMS = [WatchService.watch, LeaseService.leaseKeepAlive, rangeStream];
const REJECTED = stallErrors.write.message;
const EXPLAINED = expect.stringContaining("this member redirects its clients");

const originOf = (headers: Record<string, string>) => ({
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
  const serviceOf = ({ path }: { path: string }) => ({
    get sessions() {
      return opened
        .filter((call) => call.path === path)
        .map((call) => ({
          call,
          prepareResume: () => "exact" as const,
          fail: ({ code, message }: RpcError) => call.fail(code, message),
        }));
    },
  });
  const loop = {
    servingState: "serving" as ServingState,
    expectsLeader: true,
    waitingReads: () =>
      handled
        .filter(({ path }) => path === range.path)
        .map((call) => ({ call, serve() {}, unserved() {} })),
    wake() {},
  };
  const redirector = new Redirector({
    loop,
    watch: serviceOf(WatchService.watch),
    keepAlive: serviceOf(LeaseService.leaseKeepAlive),
    access: { isEnabled: false },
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
    const local = calls.begin(path, originOf(headers), {
      bufferedBytes: 0,
      onMessage: () => true,
      onEnd,
      onReleased() {},
    });
    local.send(request);
    local.halfClose();
    return result;
  };
  const become = (servingState: ServingState, expectsLeader = true): void => {
    Object.assign(loop, { servingState, expectsLeader });
    redirector.onTurn();
  };
  return { redirector, timers, calls, handled, opened, call, become };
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
  void new CallerKeys(calls, originOf(GO)).ask(range, {});
  become("isolated");
  expect(handled.map(({ ended }) => ended)).toEqual([false]);
});

test("watches without a token move, and renewals only from an isolated member", () => {
  const { call, become } = member();
  const watches = [GO, { ...GO, token: "t" }, {}].map((headers) =>
    call(WatchService.watch, headers),
  );
  const renewals = [GO, {}].map((headers) => call(LeaseService.leaseKeepAlive, headers));
  const errors = () => [...watches, ...renewals].map(({ error }) => error);
  become("stalled");
  expect(errors()).toEqual([EXPLAINED, "", "", "", ""]);
  expect(STREAMS.map((method) => call(method).error)).toEqual([UNPROCESSED, "", ""]);
  become("isolated");
  expect(errors()).toEqual([EXPLAINED, "", "", EXPLAINED, ""]);
  expect(STREAMS.map((method) => call(method).error)).toEqual([UNPROCESSED, UNPROCESSED, ""]);
});

test.each(["elected", "lost"])("a stream that requires a leader waits until one is %s", (end) => {
  const { redirector, call, become, opened } = member();
  become("waiting", false);
  call(WatchService.watch, { ...GO, hasleader: "true" });
  expect(opened).toEqual([]);
  if (end === "lost") redirector.onLeaderLost();
  else become("serving");
  expect(opened).toHaveLength(1);
});

test.each([
  [put, ""],
  [AuthService.authenticate, rpcErrors.authNotEnabled.message],
])(
  "$path is admitted in its ninth attempt, and redirected again in the next fault",
  (method, last) => {
    const { call, become, timers } = member();
    become("stalled");
    const errors = Array.from({ length: 9 }, () => {
      timers.advance(25);
      return call(method).error;
    });
    expect(errors).toEqual([...Array(8).fill(REJECTED), last]);
    become("serving");
    become("stalled");
    expect(call(method).error).toBe(REJECTED);
  },
);

test("a RangeStream is refused only after a call has left, and its repetition is admitted", () => {
  const { call, become, timers } = member();
  become("stalled");
  call(put);
  expect(call(rangeStream).error).toBe("");
  timers.advance(2000);
  call(put);
  expect([call(rangeStream).error, call(rangeStream).error]).toEqual([UNPROCESSED, ""]);
});
