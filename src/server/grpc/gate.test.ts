// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  KVService,
  LeaseService,
  MaintenanceService,
  RangeRequest,
} from "../../api/gen/etcdserverpb.ts";
import { AuthStore } from "../../core/auth/index.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import type { CallObserver, Method, StreamCall, UnaryCall } from "../h2/index.ts";
import { Gate, IGNORE, UNJUDGED_MAX } from "./gate.ts";
import { accessOf } from "./testing/open-access.ts";

const HASH = Buffer.from("$2a$04$hash").toString("base64");

class FakeCall {
  readonly path: string;
  readonly metadata: { get(name: string): string | undefined };
  outcome = "open";
  ended = false;
  isPaused = false;

  constructor(path: string, metadata: Readonly<Record<string, string>>) {
    this.path = path;
    this.metadata = { get: (name) => metadata[name] };
  }

  #observer: CallObserver | undefined;

  observe(observer: CallObserver): void {
    this.#observer = observer;
  }

  fail(code: number, message: string): void {
    this.ended = true;
    this.#observer?.ended?.(code, message);
    this.outcome = `${code} ${message}`;
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
  }

  release(): void {
    this.outcome = "released";
  }
}

class Bench {
  hasLeader = true;
  isLearner = false;
  readonly auth = new AuthStore(openMemoryBackend());
  readonly waiting: (() => void)[] = [];
  /** The fields of log lines. */
  readonly told: unknown[] = [];
  readonly #gate: Gate;

  constructor() {
    const log = {
      appliedIndex: () => 10,
      whenCurrent: () => Promise.resolve(),
      whenApplied: () => new Promise<void>((resolve) => this.waiting.push(resolve)),
    };
    this.#gate = new Gate({
      called: () => {},
      access: accessOf(this.auth, log),
      hasLeader: () => this.hasLeader,
      mayHave34Members: () => false,
      isLearner: () => this.isLearner,
      logger: { enabled: () => true, log: (...line) => this.told.push(line[3]) },
    });
  }

  enableAuth(): void {
    const user = { name: "root", password: "", hashedPassword: HASH, options: undefined };
    this.auth.users.add(user);
    this.auth.users.grantRole("root", "root");
    expect(this.auth.enable()).toBeUndefined();
  }

  /** The outcome of a call: "served" if its handler runs. */
  call(
    path: string,
    metadata: Readonly<Record<string, string>> = {},
    message: Uint8Array = EMPTY,
  ): FakeCall {
    const call = new FakeCall(path, metadata);
    const served = (): void => {
      call.outcome = "served";
    };
    const isStream = path === MaintenanceService.snapshot.path || path.endsWith("KeepAlive");
    const method: Method = isStream
      ? {
          kind: "stream",
          handler: () => {
            served();
            return IGNORE;
          },
        }
      : { kind: "unary", handler: served };
    const guarded = this.#gate.guarded(new Map([[path, method]])).get(path);
    if (guarded?.kind === "unary") guarded.handler(call as unknown as UnaryCall, message);
    else guarded?.handler(call as unknown as StreamCall);
    return call;
  }
}

const EMPTY = new Uint8Array(0);
const UNARY = MaintenanceService.status.path;
const STREAM = LeaseService.leaseKeepAlive.path;

test.each([UNARY, STREAM])("%s is checked for version and leader, in this order", (path) => {
  const bench = new Bench();
  const bad = { "client-api-version": "\xff", hasleader: "true" };
  expect(bench.call(path, { hasleader: "true" }).outcome).toBe("served");
  bench.hasLeader = false;
  expect(bench.call(path, bad).outcome).toBe("3 etcdserver: invalid client api version");
  expect(bench.call(path, { hasleader: "true" }).outcome).toBe("14 etcdserver: no leader");
  expect(bench.call(path).outcome).toBe("served");
});

test("a learner serves its status, snapshots and serializable ranges", () => {
  const bench = new Bench();
  bench.isLearner = true;
  const refused = "9 etcdserver: rpc not supported for learner";
  expect(bench.call(UNARY).outcome).toBe("served");
  expect(bench.call(MaintenanceService.snapshot.path).outcome).toBe("served");
  expect(bench.call(STREAM).outcome).toBe(refused);
  expect(bench.call(KVService.put.path).outcome).toBe(refused);
  const range = (serializable: boolean): string =>
    bench.call(KVService.range.path, {}, RangeRequest.encode({ serializable })).outcome;
  expect([range(true), range(false)]).toEqual(["served", refused]);
});

test("a method that nobody thought of is root's", () => {
  const bench = new Bench();
  expect(bench.call("/etcdserverpb.KV/New").outcome).toBe("served");
  bench.enableAuth();
  expect(bench.call("/etcdserverpb.KV/New").outcome).toBe("3 etcdserver: user name is empty");
  bench.auth.tokens.assign("t.1", "root", 0);
  expect(bench.call("/etcdserverpb.KV/New", { token: "t.1" }).outcome).toBe("served");
});

test("the log names the user who lacks a permission: the caller's error does not", () => {
  const bench = new Bench();
  bench.enableAuth();
  bench.auth.users.add({ name: "ann", password: "", hashedPassword: HASH, options: undefined });
  bench.auth.tokens.assign("t.1", "ann", 0);
  const call = bench.call("/etcdserverpb.KV/New", { token: "t.1" });
  expect(call.outcome).toBe("7 etcdserver: permission denied");
  const method = "/etcdserverpb.KV/New";
  expect(bench.told).toMatchObject([{ user: "ann", "known-by": "token", method }]);
});

test("a token that this member cannot know yet waits for its entry", async () => {
  const bench = new Bench();
  bench.enableAuth();
  const unary = bench.call(UNARY, { authorization: "Bearer t.11" });
  const stream = bench.call(STREAM, { token: "t.11" });
  expect([unary.outcome, stream.outcome, stream.isPaused]).toEqual(["open", "open", true]);
  bench.auth.tokens.assign("t.11", "root", 0);
  for (const resolve of bench.waiting) resolve();
  await new Promise(setImmediate);
  expect([unary.outcome, stream.outcome, stream.isPaused]).toEqual(["served", "served", false]);
});

test("one that was invented fails when its time is over, and at once when many wait", async () => {
  const bench = new Bench();
  bench.enableAuth();
  const invalid = "16 etcdserver: invalid auth token";
  const waiting = Array.from({ length: UNJUDGED_MAX }, () => bench.call(UNARY, { token: "t.11" }));
  expect(bench.call(UNARY, { token: "t.11" }).outcome).toBe(invalid);
  expect(bench.call(UNARY, { token: "t.9" }).outcome).toBe(invalid);
  bench.waiting[0]?.();
  await new Promise(setImmediate);
  expect(waiting.slice(0, 2).map(({ outcome }) => outcome)).toEqual([invalid, "open"]);
});

test("a certificate stands for a user, but not that of the gateway, and a token goes first", () => {
  const bench = new Bench();
  bench.enableAuth();
  const outcomeOf = (metadata: Readonly<Record<string, string>>): unknown => {
    const call = { metadata: { get: (name: string) => metadata[name] }, certificateName: "root" };
    return accessOf(bench.auth).refusal(call, "root")?.message;
  };
  expect(outcomeOf({})).toBeUndefined();
  expect(outcomeOf({ "grpcgateway-accept": "*/*" })).toBe("etcdserver: user name is empty");
  expect(outcomeOf({ token: "x" })).toBe("etcdserver: invalid auth token");
});
