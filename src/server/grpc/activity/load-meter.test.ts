// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../../test/support/harness/sim-clock.ts";
import {
  KVService,
  LeaseKeepAliveRequest,
  LeaseService,
  PutRequest,
  TxnRequest,
} from "../../../api/gen/etcdserverpb.ts";
import { type CallInfo, Metadata } from "../../h2/index.ts";
import { LoadMeter } from "./load-meter.ts";

const PERIOD_MS = 5000;
const bytes = (text: string): Uint8Array => Buffer.from(text);

function metered() {
  const clock = new SimClock();
  let turn: (() => void) | undefined;
  const timers = {
    after: () => () => {},
    soon: () => () => {},
    every: (_: number, run: () => void) => {
      turn = run;
      return () => {
        turn = undefined;
      };
    },
  };
  const meter = new LoadMeter({ caller: () => ({ username: "", authRevision: 0 }) }, clock, timers);
  const begin = (path: string, peerAddress = "10.0.0.1:5") =>
    meter.observe({ path, peerAddress, metadata: Metadata.of([]) } as unknown as CallInfo);
  const pass = (): void => {
    clock.advance(PERIOD_MS);
    turn?.();
  };
  const folders = () => {
    const [period, lengthMs] = meter.ask();
    const all = [...period.folders].map(([name, { reads, writes }]) => [name, reads, writes]);
    return { all, lengthMs };
  };
  return { meter, begin, pass, folders, isTurning: () => turn !== undefined };
}

test("nothing is observed before somebody asks, nor after nobody has for half a minute", () => {
  const { begin, pass, folders, isTurning } = metered();
  expect(begin(KVService.put.path)).toBeUndefined();
  folders();
  expect(begin(KVService.put.path)).toBeDefined();
  for (let at = 0; at < 6; at++) pass();
  expect(isTurning()).toBe(true);
  pass();
  expect(isTurning()).toBe(false);
  expect(begin(KVService.put.path)).toBeUndefined();
});

test("shows what has been counted so far, then the last full period", () => {
  const { begin, pass, folders } = metered();
  folders();
  const put = PutRequest.encode({ key: bytes("a/b/c/d") });
  begin(KVService.put.path)?.received?.(put);
  expect(folders()).toEqual({ all: [["a/b/", 0, 1]], lengthMs: 0 });
  pass();
  begin(KVService.put.path)?.received?.(PutRequest.encode({ key: bytes("x") }));
  expect(folders()).toEqual({ all: [["a/b/", 0, 1]], lengthMs: PERIOD_MS });
  pass();
  expect(folders().all).toEqual([["", 0, 1]]);
});

test("a transaction counts where its first key is, and writes if it may", () => {
  const { begin, folders } = metered();
  folders();
  const key = bytes("a/1");
  const requestPut = { key: bytes("b/1") };
  const txns = [
    { compare: [{ key }], success: [{ requestPut }] },
    { success: [{ requestRange: { key } }] },
    { failure: [{ requestPut }] },
    {},
  ];
  for (const txn of txns) begin(KVService.txn.path)?.received?.(TxnRequest.encode(txn as never));
  begin(KVService.txn.path)?.received?.(bytes("\x0a\x7f"));
  expect(folders().all).toEqual([
    ["a/", 1, 1],
    ["b/", 0, 1],
  ]);
});

test("streams that last are counted from when somebody asks", () => {
  const { begin, meter } = metered();
  const stream = begin(LeaseService.leaseKeepAlive.path, "[::1]:7");
  const renew = (): void => {
    stream?.received?.(LeaseKeepAliveRequest.encode({ ID: 1n }));
    stream?.sent?.(100);
  };
  renew();
  const [{ clients, total }] = meter.ask();
  renew();
  expect([...clients]).toEqual([["[::1]", expect.objectContaining({ reads: 1, bytes: 102 })]]);
  expect(total.reads).toBe(1);
});
