// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { MessageChannel } from "node:worker_threads";
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../platform/system-clock.ts";
import { LocalCalls, Metadata, type Method, type StreamCall } from "../h2/index.ts";
import { PageChannel } from "./page-channel.ts";
import { SHARED_MAX } from "./records.ts";
import { newRing, RingReader, RingWriter } from "./ring.ts";
import { RpcForwarder } from "./rpc-forwarder.ts";
import { UnsentBytes } from "./unsent-bytes.ts";
import { WorkerRpcDispatcher } from "./worker-rpc-dispatcher.ts";

/** Streams through both ends of a thread's rings, and what their clients get. */
async function openStreams(count: number) {
  const streams: StreamCall[] = [];
  const watch: Method = {
    kind: "stream",
    handler: (call) => {
      streams.push(call);
      return { onMessage() {}, onHalfClose() {}, onCancel() {} };
    },
  };
  const served = LocalCalls.of(new Map([["/t/Watch", watch]]), systemClock);
  const [requests, answers] = [newRing(), newRing()];
  const toClients = new RingWriter(answers, () => setImmediate(() => fromMember.read()));
  const { held } = served;
  const unsent = new UnsentBytes();
  const { port1, port2 } = new MessageChannel();
  onTestFinished(() => port1.close());
  const [sender, receiver] = [new PageChannel(port1, held), new PageChannel(port2, held)];
  const calls = new WorkerRpcDispatcher(
    served,
    ["/t/Watch"],
    toClients,
    (pages) => sender.send(pages),
    unsent,
  );
  const fromClients = new RingReader(requests, calls.take, () => {});
  const toMember = new RingWriter(requests, () => setImmediate(() => fromClients.read()));
  const nowMs = () => systemClock.monotonicMs();
  const methods = [{ path: "/t/Watch", kind: "stream" }] as const;
  const passed = new RpcForwarder(methods, toMember, nowMs, () => receiver.receive(), unsent, held);
  const result = { streams, held, got: [] as string[], crossedBytes: 0 };
  const fromMember: RingReader = new RingReader(
    answers,
    (...record) => {
      result.crossedBytes += record[4].length;
      passed.take(...record);
    },
    () => toClients.retry(),
  );
  const clients = LocalCalls.of(passed.methods, systemClock);
  const callerInfo = { metadata: Metadata.of([]), peerAddress: "test", certificateName: undefined };
  const listener = {
    bufferedBytes: 0,
    onMessage: (message: Uint8Array) => result.got.push(Buffer.from(message).toString()) > 0,
    onEnd() {},
    onReleased() {},
  };
  for (let at = 0; at < count; at++) {
    clients.begin("/t/Watch", { ...callerInfo, deadlineMs: undefined }, listener);
  }
  while (streams.length < count) await new Promise(setImmediate);
  return result;
}

test("an event for a thousand watchers crosses over once, and each gets it whole", async () => {
  const event = Buffer.alloc(3500, "e");
  const opened = await openStreams(1000);
  const { streams, got } = opened;
  for (const [at, stream] of streams.entries())
    stream.writeShared?.(Buffer.from(`${at}:`), [event]);
  while (got.length < streams.length) await new Promise(setImmediate);
  expect(got).toEqual(streams.map((_, at) => `${at}:${event.toString()}`));
  expect(opened.crossedBytes).toBeLessThan(event.length + streams.length * 10);
});

test("watchers of more events than there are numbers for get each of them right", async () => {
  const { streams, got } = await openStreams(2);
  const texts = Array.from({ length: SHARED_MAX + 500 }, (_, at) => `event ${at};`);
  const events = texts.map((text) => Buffer.from(text));
  const pairs = events.map((event, at) => [event, events[(at + 1) % events.length] ?? event]);
  for (const stream of streams)
    for (const pair of pairs) stream.writeShared?.(Buffer.from(""), pair);
  while (got.length < 2 * pairs.length) await new Promise(setImmediate);
  const expected = texts.map((text, at) => text + texts[(at + 1) % texts.length]);
  expect(got).toEqual([...expected, ...expected]);
});

test("long messages bypass the ring, keep their order, and count as held on their way", async () => {
  const opened = await openStreams(2);
  const { streams, got, held } = opened;
  const long = "l".repeat(300_000);
  for (const [at, stream] of streams.entries()) {
    stream.write(Buffer.from(`before ${at}`));
    stream.lend([[Buffer.from(`lent ${at}`), Buffer.from(long)]]);
    stream.write(Buffer.from(`between ${at}`));
    stream.write(Buffer.from(`${long}${at}`));
    stream.write(Buffer.from(`after ${at}`));
  }
  const expected = [0, 1].flatMap((at) => [
    ...[`before ${at}`, `lent ${at}${long}`, `between ${at}`, `${long}${at}`, `after ${at}`],
  ]);
  expect(held.total).toBe(4 * long.length + 2 * "lent 00".length);
  while (got.length < expected.length) await new Promise(setImmediate);
  expect(got).toEqual(expected);
  expect(opened.crossedBytes).toBeLessThan(100);
  expect(held.total).toBe(0);
});

test("a stream's unsent bytes are exact, and shared events count as held on their way", async () => {
  const { streams, got, held } = await openStreams(2);
  const event = Buffer.alloc(1000, "e");
  for (const stream of streams) {
    for (let at = 0; at < 50; at++) stream.writeShared?.(Buffer.from(""), [event]);
    stream.write(Buffer.from("small"));
  }
  const counts = () => [...streams.map(({ bufferedBytes }) => bufferedBytes), held.total];
  expect(counts()).toEqual([50_005, 50_005, 100_000]);
  while (got.length < 102) await new Promise(setImmediate);
  expect(counts()).toEqual([0, 0, 0]);
});

test("a paused handler gets one window of requests, and the rest when it resumes", async () => {
  let handled = 0;
  let stream: StreamCall | undefined;
  const handler = (call: StreamCall) => {
    stream = call;
    call.pause();
    return { onMessage: () => void handled++, onHalfClose() {}, onCancel() {} };
  };
  const served = LocalCalls.of(new Map([["/t/In", { kind: "stream", handler }]]), systemClock);
  const [requests, answers] = [newRing(), newRing()];
  const toClients = new RingWriter(answers, () => setImmediate(() => fromMember.read()));
  const unsent = new UnsentBytes();
  const calls = new WorkerRpcDispatcher(served, ["/t/In"], toClients, () => {}, unsent);
  let crossed = 0;
  const take: typeof calls.take = (...record) => {
    crossed++;
    calls.take(...record);
  };
  const fromClients = new RingReader(requests, take, () => {});
  const toMember = new RingWriter(requests, () => setImmediate(() => fromClients.read()));
  const passed = new RpcForwarder(
    [{ path: "/t/In", kind: "stream" }],
    toMember,
    () => 0,
    () => [],
    unsent,
    served.held,
  );
  const fromMember: RingReader = new RingReader(answers, passed.take, () => {});
  const callerInfo = { metadata: Metadata.of([]), peerAddress: "test", certificateName: undefined };
  const listener = { bufferedBytes: 0, onMessage: () => true, onEnd() {}, onReleased() {} };
  const clients = LocalCalls.of(passed.methods, systemClock);
  const call = clients.begin("/t/In", { ...callerInfo, deadlineMs: undefined }, listener);
  for (let at = 0; at < 5000; at++) call.send(Buffer.from("request"));
  for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate);
  expect(crossed).toBeLessThan(300);
  stream?.resume();
  while (handled < 5000) await new Promise(setImmediate);
});
