// SPDX-License-Identifier: Apache-2.0

import { createServer, type Server } from "node:net";
import { type ConnectionOptions, connect, createServer as createTlsServer } from "node:tls";
import { describe, expect, onTestFinished, test } from "vitest";
import { ErrorCode, FLAG_ACK, FRAME_GOAWAY, FRAME_PING } from "../../api/http2/frames.ts";
import type { GrpcEndpoint, GrpcEndpointOptions, KeepaliveOptions } from "./index.ts";
import { frame, headers, RawClient, request, requestFields } from "./testing/raw-client.ts";
import { ECHO, greet as greetServed, HOLD, ManualClock, serve } from "./testing/served-endpoint.ts";

async function greet(options: Partial<GrpcEndpointOptions>): Promise<RawClient> {
  return greetServed(await serve(undefined, options));
}

async function portOf(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

/** A port whose connections reach an endpoint encrypted; a shared key spares the certificates. */
async function throughTls(endpoint: GrpcEndpoint): Promise<number> {
  const psk = Buffer.alloc(16, 7);
  const shared: ConnectionOptions = { ciphers: "PSK", maxVersion: "TLSv1.2" };
  const target = createTlsServer({ ...shared, pskCallback: () => psk }, (socket) =>
    endpoint.accept(socket),
  );
  const port = await portOf(target);
  const entry = createServer((socket) => {
    const pskCallback = () => ({ psk, identity: "test" });
    const checkServerIdentity = () => undefined;
    const secured = connect({
      ...shared,
      host: "127.0.0.1",
      port,
      pskCallback,
      checkServerIdentity,
    });
    secured.on("error", () => socket.destroy());
    socket.on("error", () => secured.destroy());
    socket.pipe(secured).pipe(socket);
  });
  return portOf(entry);
}

describe("keepalive", () => {
  const ping = frame(FRAME_PING, 0, 0, Buffer.alloc(8));
  async function client(keepalive: Partial<KeepaliveOptions>, clock = new ManualClock()) {
    return { clock, client: await greet({ clock, keepalive }) };
  }
  const pongs = (raw: RawClient): number =>
    raw.of(FRAME_PING).filter(({ flags }) => (flags & FLAG_ACK) !== 0).length;
  async function pingOnce(raw: RawClient): Promise<void> {
    const before = pongs(raw);
    raw.send(ping);
    await raw.until(() => (pongs(raw) > before ? true : undefined));
  }

  test("pings without a stream are too many from the fourth on", async () => {
    const { client: raw, clock } = await client({ minTimeMs: 5000 });
    raw.send(ping, ping, ping);
    await raw.until(() => (pongs(raw) === 3 ? true : undefined));
    expect(raw.of(FRAME_GOAWAY)).toEqual([]);
    clock.nowMs += 6000;
    raw.send(ping);
    expect(await raw.goAway()).toEqual({
      lastStreamId: 0,
      code: ErrorCode.enhanceYourCalm,
      text: "too_many_pings",
    });
    await raw.untilClosed();
  });

  test("with a stream open, pings at the permitted pace go on for ever", async () => {
    const { client: raw, clock } = await client({ minTimeMs: 200 });
    raw.send(headers(1, requestFields(HOLD)));
    for (let index = 0; index < 8; index++) {
      clock.nowMs += 250;
      await pingOnce(raw);
    }
    expect(raw.of(FRAME_GOAWAY)).toEqual([]);
    raw.send(ping, ping, ping, ping);
    expect(await raw.goAway()).toMatchObject({ text: "too_many_pings" });
  });

  test("pings are forgiven whenever something was sent in between", async () => {
    const { client: raw } = await client({ minTimeMs: 5000 });
    for (let index = 0; index < 8; index++) {
      raw.send(request(2 * index + 1, ECHO));
      await raw.response(2 * index + 1);
      await pingOnce(raw);
    }
    expect(raw.of(FRAME_GOAWAY)).toEqual([]);
  });

  test("pings without a stream are fine where they are permitted", async () => {
    const { client: raw, clock } = await client({ minTimeMs: 100, permitWithoutStream: true });
    for (let index = 0; index < 6; index++) {
      clock.nowMs += 100;
      await pingOnce(raw);
    }
    expect(raw.of(FRAME_GOAWAY)).toEqual([]);
  });

  test("pings are never too many under TLS, as with etcd", async () => {
    const served = await serve();
    const raw = RawClient.greet(await throughTls(served.endpoint));
    raw.send(...Array.from({ length: 20 }, () => ping));
    await raw.until(() => (pongs(raw) === 20 ? true : undefined));
    expect(raw.of(FRAME_GOAWAY)).toEqual([]);
    raw.socket.destroy();
  });

  test("the server pings a silent client and closes when nothing comes back", async () => {
    const clock = new ManualClock();
    const served = await serve(undefined, { clock, keepalive: { intervalMs: 20, timeoutMs: 30 } });
    const raw = greetServed(served);
    const pings = () => raw.of(FRAME_PING).filter(({ flags }) => (flags & FLAG_ACK) === 0);
    await raw.handled();
    clock.nowMs += 20;
    const first = await raw.until(() => pings()[0]);
    clock.nowMs += 1;
    raw.send(frame(FRAME_PING, FLAG_ACK, 0, first.payload));
    await raw.handled();
    clock.nowMs += 30;
    await raw.until(() => pings()[1]);
    clock.nowMs += 30;
    await raw.untilClosed();
    await served.endpoint.drain();
    expect(served.protocolErrors).toEqual([]);
  });
});
