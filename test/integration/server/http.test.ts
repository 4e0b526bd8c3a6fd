// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { once } from "node:events";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { freePort } from "../../support/harness/free-port.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";

/** Sends one request over HTTP/2; returns its status and body. */
async function ask(url: string, path: string): Promise<readonly [unknown, string]> {
  // The certificate is self-signed.
  const session = connect(url, { rejectUnauthorized: false });
  try {
    const stream = session.request({ ":path": path });
    const answered = once(stream, "response");
    const body = await text(stream);
    const [headers] = await answered;
    return [headers[":status"], body];
  } finally {
    session.close();
  }
}

test("over TLS health and metrics are there for HTTP/2, without it only gRPC is", async () => {
  const command = etcdxCommand();
  const [secure, metrics] = [await freePort(), await freePort()];
  const ports = { client: await freePort(), peer: await freePort() };
  const plain = `http://127.0.0.1:${ports.client}`;
  const listen = `${plain},https://127.0.0.1:${secure}`;
  const tls = ["--auto-tls", "--listen-metrics-urls", `https://127.0.0.1:${metrics}`];
  const args = [...tls, "--listen-client-urls", listen];
  const server = await ServerProcess.start(command, { ports, args });
  try {
    const healthy = [200, '{"health":"true","reason":""}'];
    for (const port of [secure, metrics]) {
      expect(await ask(`https://127.0.0.1:${port}`, "/health")).toEqual(healthy);
      const [status, body] = await ask(`https://127.0.0.1:${port}`, "/metrics");
      expect([status, body.length > 10_000]).toEqual([200, true]);
    }
    expect(await ask(plain, "/health")).toEqual([415, ""]);
    const notFound = [404, "404 page not found\n"];
    expect(await ask(`https://127.0.0.1:${metrics}`, "/version")).toEqual(notFound);
  } finally {
    await server.dispose();
  }
});
