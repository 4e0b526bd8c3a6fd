// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestAuthority } from "../../../test/support/harness/certificates.ts";
import { silentPort } from "../../../test/support/harness/silent-port.ts";
import { tlsConfigOf } from "../../../test/support/harness/tls-config.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { outgoingTls } from "../tls/index.ts";
import { answerTo, PeerClient, type PeerRequest } from "./peer-request.ts";

test("questions that come again keep one connection; others have their own", async () => {
  let connections = 0;
  const server = createServer((_, response) => response.end("yes"));
  server.on("connection", () => connections++);
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  const client = new PeerClient();
  const question: PeerRequest = {
    url: `http://127.0.0.1:${port}`,
    path: "/",
    method: "GET",
    timeoutMs: 60_000,
  };
  for (let at = 0; at < 3; at++) {
    const { body } = await client.ask({ ...question, keepsConnection: true });
    expect(body.toString()).toBe("yes");
  }
  expect(connections).toBe(1);
  await client.ask(question);
  await client.ask(question);
  expect(connections).toBe(3);
});

test("a timeout names the limit that the caller has set last", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const request = new PeerClient().open({ url, path: "/", method: "POST", timeoutMs: 60_000 });
  request.end(() => request.setTimeout(1));
  await expect(answerTo(request)).rejects.toThrow("no response within 1 ms");
});

test("a dial ends a second after the election timeout, with an address or a name", async () => {
  const port = await silentPort();
  const client = new PeerClient({ electionTimeoutMs: 10 });
  const dials = ["http://127.0.0.1", "https://127.0.0.1", "http://localhost"].map(
    (initialFingerprint) => {
      const url = `${initialFingerprint}:${port}`;
      const asked = client.ask({ url, path: "/", method: "GET", timeoutMs: 60_000 });
      return expect(asked).rejects.toThrow("no connection within 1010 ms");
    },
  );
  await Promise.all(dials);
});

test("a TLS connection is kept too, and each new one has a full handshake and a check of names", async () => {
  const directory = mkdtempSync(join(tmpdir(), "etcdx-peer-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const authority = await TestAuthority.create("peers", directory);
  const files = await authority.issue("member");
  const pair = { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
  const server = createSecureServer(pair, ({ url }, response) => {
    if (url === "/last") response.setHeader("Connection", "close");
    response.end();
  });
  const resumed: boolean[] = [];
  server.on("secureConnection", (socket) => resumed.push(socket.isSessionReused()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const allowing = (name: string) => {
    const config = tlsConfigOf(files, authority.caFile, { allowedNames: [name] });
    const client = new PeerClient({ tls: outgoingTls(config, silentLogger) });
    return (path: string) =>
      client.ask({ url, path, method: "GET", timeoutMs: 60_000, keepsConnection: true });
  };
  const ask = allowing("member");
  for (const path of ["/", "/", "/last"]) await ask(path);
  expect(resumed).toEqual([false]);
  await ask("/");
  expect(resumed).toEqual([false, false]);
  await expect(allowing("other")("/")).rejects.toThrow('common name "member"');
});
