// SPDX-License-Identifier: Apache-2.0

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { receiveInput } from "./socket-input.ts";

async function connected(): Promise<[client: Socket, accepted: Socket]> {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [accepted] = await once(server, "connection");
  onTestFinished(() => {
    client.destroy();
    accepted.destroy();
    server.close();
  });
  return [client, accepted];
}

test.each([1, 3, Number.POSITIVE_INFINITY])(
  "input arrives once, in order and never during a pause, with one after every %d chunks",
  async (pauseEvery) => {
    const [client, accepted] = await connected();
    const chunks: Buffer[] = [];
    let duringPause = 0;
    receiveInput(accepted, (chunk) => {
      if (accepted.isPaused()) duringPause++;
      if (chunks.push(chunk) % pauseEvery !== 0) return;
      accepted.pause();
      setImmediate(() => setImmediate(() => accepted.resume()));
    });
    const sent = randomBytes(2_000_000);
    client.end(sent);
    await once(accepted, "end");
    expect(Buffer.concat(chunks).equals(sent)).toBe(true);
    expect(duringPause).toBe(0);
  },
);

test("a paused socket stops reading", async () => {
  const [client, accepted] = await connected();
  receiveInput(accepted, () => {});
  accepted.pause();
  expect(accepted.push(Buffer.alloc(accepted.readableHighWaterMark))).toBe(false);
  client.end();
});
