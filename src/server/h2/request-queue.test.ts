// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test, vi } from "vitest";
import {
  FLAG_ACK,
  FLAG_END_STREAM,
  FRAME_RST_STREAM,
  FRAME_SETTINGS,
  FRAME_WINDOW_UPDATE,
} from "../../api/http2/frames.ts";
import { type GrpcEndpointOptions, HeldBytes, type Method } from "./index.ts";
import { Intake, Usage } from "./intake.ts";
import { defaultLimits } from "./limits.ts";
import { Admission, type QueuedRequest, RequestQueue } from "./request-queue.ts";
import {
  data,
  frame,
  headers,
  message,
  number,
  type RawClient,
  request,
  requestFields,
} from "./testing/raw-client.ts";
import { ECHO, echo, greet, ManualClock, serve } from "./testing/served-endpoint.ts";

const PUT = "/t.S/Put";
const RENEW = "/t.S/Renew";
const RENEWAL_ID = 1;
const MB = 1_000_000;
const id = (at: number): number => 2 * at + 3;

const renew: Method = {
  kind: "stream",
  handler: (call) => ({
    onMessage: (each) => void call.write(each),
    onHalfClose() {},
    onCancel() {},
  }),
};

/** A busy endpoint whose clock stands still, and a connection that has already sent much. */
async function busyEndpoint(options: Partial<GrpcEndpointOptions> = {}) {
  const state = { isBusy: true, started: [] as string[] };
  const put: Method = {
    kind: "unary",
    handler: (call, bytes) => {
      state.started.push(Buffer.from(bytes.subarray(0, 10)).toString());
      call.respond(new Uint8Array(0));
    },
  };
  const [clock, waiting] = [new ManualClock(), new HeldBytes()];
  const served = await serve(
    { [PUT]: put, [RENEW]: renew, [ECHO]: echo },
    { clock, waiting, isBusy: () => state.isBusy, isExempt: (path) => path === ECHO, ...options },
  );
  const client = greet(served);
  client.send(headers(RENEWAL_ID, requestFields(RENEW)));
  // Frames of an unknown type are ignored, but count as input.
  client.send(...Array.from({ length: 4 }, () => frame(0x77, 0, 0, Buffer.alloc(16_000))));
  const renewed = async (): Promise<void> => {
    const before = client.body(RENEWAL_ID).length;
    client.send(data(RENEWAL_ID, message("renew")));
    await client.until(() => client.body(RENEWAL_ID).length > before || undefined);
  };
  await renewed();
  return { state, clock, waiting, served, client, renewed };
}

function framesOf(streamId: number, bytes: Buffer, isLast: boolean): Buffer[] {
  return Array.from({ length: Math.ceil(bytes.length / 16_000) }, (_, at) => {
    const end = (at + 1) * 16_000;
    const flags = isLast && end >= bytes.length ? FLAG_END_STREAM : 0;
    return data(streamId, bytes.subarray(at * 16_000, end), flags);
  });
}

function initialWindows(client: RawClient): number[] {
  const own = client.of(FRAME_SETTINGS).filter(({ flags }) => flags !== FLAG_ACK);
  return own.map(({ payload }) => payload.readUInt32BE(2));
}

test("requests wait in order, while renewals, probes, pings and cancellations get through", async () => {
  const { state, waiting, served, client, renewed } = await busyEndpoint();
  const texts = Array.from({ length: 1000 }, (_, at) => `put ${at}`);
  client.send(...texts.map((text, at) => request(id(at), PUT, text)));
  client.send(frame(FRAME_RST_STREAM, 0, id(0), number(8)), request(id(1000), ECHO, "probe"));
  await renewed();
  await client.handled();
  expect(await client.response(id(1000))).toMatchObject({ "grpc-status": "0" });
  expect(state.started).toEqual([]);
  const light = greet(served);
  light.send(request(1, PUT, "light"));
  await light.response(1);
  state.isBusy = false;
  await client.response(id(999));
  expect(state.started).toEqual(["light", ...texts.slice(1)]);
  expect(waiting.total).toBe(0);
});

test("large requests wait at the client, and all succeed later", async () => {
  const limits = { heldBytesMax: 48 * MB };
  const { state, waiting, served, client, renewed } = await busyEndpoint({ limits });
  const ids = Array.from({ length: 50 }, (_, at) => id(at));
  const body = message(Buffer.alloc(MB));
  for (const each of ids) {
    client.send(
      headers(each, requestFields(PUT)),
      ...framesOf(each, body.subarray(0, 64_000), false),
    );
  }
  const sent = ids.map(async (each) => {
    await client.until(() => client.of(FRAME_WINDOW_UPDATE, each)[0]);
    client.send(...framesOf(each, body.subarray(64_000), true));
    return (await client.response(each))["grpc-status"];
  });
  await vi.waitUntil(() => waiting.total > 2 * MB, 60_000);
  await renewed();
  expect(ids.filter((each) => client.of(FRAME_WINDOW_UPDATE, each).length > 0)).toEqual([3, 5]);
  expect(initialWindows(client)).toEqual([65_536, 1024]);
  state.isBusy = false;
  expect(await Promise.all(sent)).toEqual(ids.map(() => "0"));
  expect(initialWindows(client).at(-1)).toBe(65_536);
  expect([waiting.total, served.endpoint.heldBytes]).toEqual([0, 0]);
});

test("a large request returns its share of the budget when it starts or is canceled", () => {
  const limits = { ...defaultLimits, heldBytesMax: 48 * MB };
  const turns = new Intake(new ManualClock(), () => false);
  const admission = new Admission(limits, turns, new HeldBytes(), () => false);
  const granted: QueuedRequest[] = [];
  const widen = (each: QueuedRequest) => void granted.push(each);
  const host = { limits, nowMs: () => 0, widen, setInitialWindow() {} };
  const queue = new RequestQueue(host, admission, new Usage());
  const requests = Array.from({ length: 5 }, () => ({ startRequest() {} }));
  for (const each of requests) queue.requestWindow(each, MB, false);
  expect(granted).toHaveLength(2);
  queue.remove(granted[0] as QueuedRequest);
  expect(granted).toHaveLength(3);
  queue.add(granted[1] as QueuedRequest, MB);
  queue.takeHeld();
  expect(granted).toHaveLength(4);
  for (const each of requests) queue.remove(each);
  expect(admission.grantedBytes).toBe(0);
});

test("a renewal stream keeps a window when windows are narrowed", async () => {
  const { client, renewed } = await busyEndpoint();
  client.send(data(RENEWAL_ID, message(Buffer.alloc(2000))));
  client.send(...Array.from({ length: 2100 }, (_, at) => request(id(at), PUT)));
  await client.handled();
  await renewed();
  expect(initialWindows(client)).toEqual([65_536, 1024]);
  expect(client.of(FRAME_WINDOW_UPDATE, RENEWAL_ID)).toHaveLength(1);
});

test("a server that stays busy starts a few requests at a time", async () => {
  const { state, clock, client, renewed } = await busyEndpoint();
  client.send(...Array.from({ length: 100 }, (_, at) => request(id(at), PUT, "late")));
  await renewed();
  expect(state.started).toEqual([]);
  clock.nowMs += 5000;
  expect(await client.response(id(0))).toMatchObject({ "grpc-status": "0" });
  expect(state.started).toHaveLength(16);
});

test("full queues stop the reading without errors, and a closed connection frees them", async () => {
  const { state, waiting, client, served } = await busyEndpoint({
    limits: { heldBytesMax: 4 * MB },
  });
  const value = "v".repeat(10_000);
  client.send(...Array.from({ length: 500 }, (_, at) => request(id(at), PUT, value)));
  await vi.waitUntil(() => waiting.total > MB, 60_000);
  const other = greet(served);
  await other.handled();
  expect(waiting.total).toBeLessThan(1.2 * MB);
  state.isBusy = false;
  await client.response(id(499));
  expect(state.started).toHaveLength(500);
  state.isBusy = true;
  client.send(request(id(500), PUT));
  await vi.waitUntil(() => waiting.total > 0, 60_000);
  client.socket.destroy();
  await vi.waitUntil(() => waiting.total === 0, 60_000);
});

test("a connection that renews is read while the queues are full, and the excess starts", async () => {
  const { state, waiting, client, renewed } = await busyEndpoint({
    limits: { heldBytesMax: 4 * MB },
    renewalPath: RENEW,
  });
  const value = "v".repeat(10_000);
  client.send(...Array.from({ length: 500 }, (_, at) => request(id(at), PUT, value)));
  await renewed();
  expect(waiting.total).toBeLessThan(2.1 * MB);
  state.isBusy = false;
  await vi.waitUntil(() => state.started.length === 500, 60_000);
});

/** Sends a request of 200 kB that waits for its window, and returns its status. */
async function largePut(client: RawClient, streamId: number): Promise<string | undefined> {
  const body = message(Buffer.alloc(200_000));
  const first = framesOf(streamId, body.subarray(0, 64_000), false);
  client.send(headers(streamId, requestFields(PUT)), ...first);
  await client.until(() => client.of(FRAME_WINDOW_UPDATE, streamId)[0]);
  client.send(...framesOf(streamId, body.subarray(64_000), true));
  return (await client.response(streamId))["grpc-status"];
}

test("after one large request, the next ones need no round trip until a request has to wait", async () => {
  const { state, client, renewed } = await busyEndpoint();
  state.isBusy = false;
  await largePut(client, id(0));
  expect(initialWindows(client)).toEqual([65_536, 2 * 2 ** 20]);
  const whole = (at: number): Buffer[] => [
    headers(id(at), requestFields(PUT)),
    ...framesOf(id(at), message(Buffer.alloc(1.5 * MB)), true),
  ];
  client.send(...whole(1));
  expect(await client.response(id(1))).toMatchObject({ "grpc-status": "0" });
  state.isBusy = true;
  // The second one was sent before its client knew of the smaller window.
  client.send(...whole(2), ...whole(3));
  await renewed();
  expect(initialWindows(client).slice(2)).toEqual([65_536, 1024]);
  state.isBusy = false;
  expect(await client.response(id(3))).toMatchObject({ "grpc-status": "0" });
});

test("memory limits the connections with wide windows, and many incomplete requests end them", async () => {
  const { state, served, client } = await busyEndpoint({ limits: { heldBytesMax: 100 * MB } });
  state.isBusy = false;
  const other = greet(served);
  expect([await largePut(client, id(0)), await largePut(other, id(0))]).toEqual(["0", "0"]);
  expect(initialWindows(other)).toEqual([65_536]);
  const part = message(Buffer.alloc(MB)).subarray(0, 900_000);
  for (let at = 1; at <= 10; at++)
    client.send(headers(id(at), requestFields(PUT)), ...framesOf(id(at), part, false));
  await client.handled();
  expect(initialWindows(client)).toEqual([65_536, 2 * 2 ** 20, 65_536]);
  await largePut(other, id(1));
  expect(initialWindows(other)).toEqual([65_536, 2 * 2 ** 20]);
});
