// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import type { RateLimitConfig } from "../config/index.ts";
import { parseRateRule } from "../config/rate-limits.ts";
import { LocalCalls, Metadata, type Method } from "../h2/index.ts";
import { RateLimiter } from "./rate-limiter.ts";

function configOf(texts: readonly string[], isEnforced = true): RateLimitConfig {
  const rules = texts.map(parseRateRule).filter((rule) => typeof rule !== "string");
  expect(rules).toHaveLength(texts.length);
  return { rules, isEnforced };
}

function limited(...texts: string[]) {
  const clock = new SimClock();
  const state = {
    config: configOf(texts),
    responseBytes: 0,
    exceeded: 0,
    error: "",
    watches: 0,
    endCode: 0,
  };
  const delays: { delayMs: number; run: () => void }[] = [];
  const limiter = new RateLimiter({
    config: () => state.config,
    userOf: ({ certificateName }) => certificateName ?? "",
    exceeded: () => state.exceeded++,
    releases: () => false,
    timers: {
      after: (delayMs, run) => {
        delays.push({ delayMs, run });
        return () => {};
      },
    },
    clock,
    logger: silentLogger,
  });
  const method: Method = {
    kind: "unary",
    handler: (call) => call.respond(new Uint8Array(state.responseBytes)),
  };
  const watch: Method = {
    kind: "stream",
    handler: () => ({ onMessage: () => void state.watches++, onHalfClose() {}, onCancel() {} }),
  };
  const all = new Map<string, Method>([
    ["/t/M", method],
    ["/t/Watch", watch],
  ]);
  const methods = limiter.limited(all, new Set(all.keys()), new Set(["/t/Watch"]));
  const calls = LocalCalls.of(methods, clock);
  /** How many of so many calls are served. */
  const served = (count: number, certificateName?: string, peerAddress = "10.0.0.1:7"): number => {
    let successes = 0;
    const onEnd = (code: number, message: string): void => {
      if (code === 0) successes++;
      else state.error = message;
    };
    const callerInfo = {
      metadata: Metadata.of([]),
      peerAddress,
      certificateName,
      deadlineMs: undefined,
    };
    const listener = { bufferedBytes: 0, onMessage: () => true, onEnd, onReleased() {} };
    for (let at = 0; at < count; at++) {
      const call = calls.begin("/t/M", callerInfo, listener);
      call.send(new Uint8Array(10));
      call.halfClose();
    }
    return successes;
  };
  const openWatch = (): void => {
    const callerInfo = {
      metadata: Metadata.of([]),
      peerAddress: "10.0.0.1:7",
      certificateName: undefined,
      deadlineMs: undefined,
    };
    const onEnd = (code: number): void => {
      state.endCode = code;
    };
    const listener = { bufferedBytes: 0, onMessage: () => true, onEnd, onReleased() {} };
    calls.begin("/t/Watch", callerInfo, listener).send(new Uint8Array(1));
  };
  return { clock, state, served, delays, openWatch };
}

test("watches over a limit start at its rate, and only after a minute fail, as unavailable", () => {
  const { state, delays, openWatch } = limited("address=* requests=10");
  for (let at = 0; at < 610; at++) openWatch();
  expect([state.watches, state.endCode]).toEqual([10, 0]);
  expect(delays.slice(0, 3).map(({ delayMs }) => delayMs)).toEqual([100, 200, 300]);
  openWatch();
  expect(state.endCode).toBe(14);
  for (const { run } of delays) run();
  expect(state.watches).toBe(610);
});

test("each user has a bucket of one second, from the first rule that matches", () => {
  const { clock, state, served } = limited(
    "user=root",
    "user=batch requests=20",
    "user=* requests=5",
  );
  expect(["root", "batch", "a", "b", undefined].map((user) => served(50, user))).toEqual([
    50, 20, 5, 5, 50,
  ]);
  expect(state.error).toBe("etcdx: rate limit exceeded (user=* requests=5): retry in 200 ms");
  clock.advance(400);
  expect(served(50, "a")).toBe(2);
  clock.advance(60_000);
  expect(served(50, "a")).toBe(5);
});

test("addresses are limited whatever their port and user", () => {
  const { served } = limited("address=10.0.0.0/24 requests=3", "address=::1 requests=2");
  const addresses = ["10.0.0.1:1", "10.0.0.1:2", "10.0.0.2:1", "10.0.1.1:1", "[::1]:1", "@"];
  expect(addresses.map((address) => served(9, address, address))).toEqual([3, 0, 3, 9, 2, 9]);
});

test("a large response is served, and has to be paid back", () => {
  const { clock, state, served } = limited("user=* bytes=1000");
  state.responseBytes = 2990;
  expect(served(5, "a")).toBe(1);
  clock.advance(1900);
  expect(served(5, "a")).toBe(0);
  clock.advance(200);
  expect(served(5, "a")).toBe(1);
});

test("a reload keeps the buckets of unchanged rules, and log mode rejects nothing", () => {
  const { state, served } = limited("user=* requests=2");
  expect(served(5, "a")).toBe(2);
  state.config = configOf(["user=* requests=2"], false);
  expect([served(5, "a"), state.exceeded]).toEqual([5, 8]);
  state.config = configOf(["user=* requests=4"]);
  expect(served(5, "a")).toBe(4);
  state.config = configOf([]);
  expect(served(5, "a")).toBe(5);
});

test.each([
  ["requests=5", "does not begin with"],
  ["address=example.com requests=5", "has no IP address"],
  ["address=10.0.0.0/33", "has no IP address"],
  ["user=a requests=0", "above 0"],
  ["user=a bytes=lots", "above 0"],
  ["user=a reqs=1", "unknown limit"],
  ["user=a requests=1 requests=2", "twice"],
])("the rule %j is invalid", (text, problem) => {
  expect(parseRateRule(text)).toContain(problem);
});
