// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { expect, onTestFinished, test } from "vitest";
import { TestAuthority } from "../../../test/harness/certificates.ts";
import { tempDir } from "../../../test/harness/temp-dir.ts";
import { tlsConfigOf } from "../../../test/harness/tls-config.ts";
import { waitWhile } from "../../base/wait-while.ts";
import { createMessage, encoded, encodeMessage, MessageType } from "../../core/raft/index.ts";
import { SignsBeside } from "./signs-beside.ts";

const SIGNS_MAX = 100;
const SIGNS_GAP_MS = 100;

/** Runs in a thread: shares the number of received messages, and the size and bytes of the last. */
const SERVER = `
  import { createServer } from "node:https";
  import { parentPort, workerData } from "node:worker_threads";
  const { options, state, last } = workerData;
  const server = createServer(options, (request, response) => {
    request.on("data", (chunk) => {
      last.set(chunk);
      Atomics.store(state, 1, chunk.length);
    });
    request.on("end", () => {
      response.writeHead(request.url === "/raft" ? 204 : 404).end();
      Atomics.add(state, 0, 1);
      Atomics.notify(state, 0);
    });
  });
  server.listen(0, "127.0.0.1", () => parentPort.postMessage(server.address().port));`;

test("signs arrive over TLS while this thread is busy, one after another", async () => {
  const directory = tempDir();
  const authority = await TestAuthority.create("members", directory);
  const { certFile, keyFile } = await authority.issue("member");
  const [cert, key, ca] = [certFile, keyFile, authority.caFile].map((path) => readFileSync(path));
  const state = new Int32Array(new SharedArrayBuffer(8));
  const last = new Uint8Array(new SharedArrayBuffer(1024));
  const options = { cert, key, ca, requestCert: true, rejectUnauthorized: true };
  const server = new Worker(new URL(`data:text/javascript,${encodeURIComponent(SERVER)}`), {
    workerData: { options, state, last },
  });
  onTestFinished(() => void server.terminate());
  const [port] = await once(server, "message");
  const tls = tlsConfigOf({ certFile, keyFile }, authority.caFile);
  const signs = new SignsBeside({ tls, localAddress: undefined });
  onTestFinished(() => signs.stop());
  const own = { memberId: 1n, clusterId: 2n, peerUrls: [] };
  // Nothing is sent to the first URL, which needs no thread.
  const urls = ["http://127.0.0.1:1", `https://127.0.0.1:${port}`];
  for (const commit of [3, 4]) {
    const message = createMessage({ type: MessageType.MsgHeartbeat, from: 1n, to: 5n, commit });
    const expected = Buffer.from(encoded(encodeMessage, message));
    const body = (): Buffer => Buffer.from(last.slice(0, Atomics.load(state, 1)));
    // As from a busy member: the thread drops a sign while the previous one has no answer.
    for (let sent = 0; sent < SIGNS_MAX && !body().equals(expected); sent++) {
      signs.send(own, urls, message);
      waitWhile(state, 0, Atomics.load(state, 0), SIGNS_GAP_MS);
    }
    expect(body()).toEqual(expected);
  }
});
