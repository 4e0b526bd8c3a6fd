// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// What answers at a member's URL may be no member: another port, another cluster, a proxy, nothing.

import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { type AddressInfo, createServer as createTcpServer, type Server } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { rpcErrors } from "../../api/rpc-errors.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { createMessage, EMPTY_CONF_STATE, MessageType } from "../../core/raft/index.ts";
import { CLUSTER_ID_HEADER, VERSION_HEADER } from "./headers.ts";
import { LeaderClient } from "./leader-client.ts";
import { PeerClient } from "./peer-request.ts";
import { postSnapshot, type StateStream } from "./state/snapshot-post.ts";
import { Transport } from "./transport.ts";

const own = { memberId: 1n, clusterId: 2n, peerUrls: ["http://127.0.0.1:1"] };

async function urlOf(server: Server): Promise<string> {
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function answering(status: number, text: string, headers = {}): RequestListener {
  return (_, response) => void response.writeHead(status, headers).end(text);
}

const page = answering(200, "<html>\n<p>Welcome</p>");
const ofEtcd = { [VERSION_HEADER]: "3.7.4", [CLUSTER_ID_HEADER]: "3" };

/** The lines about a peer at this URL, until one matches. */
async function told(url: string, line: RegExp): Promise<string[]> {
  const lines: string[] = [];
  const found = Promise.withResolvers<void>();
  const log: Logger["log"] = (level, _, message, fields) => {
    if (level !== "warn") return;
    lines.push(`${message}: ${fields?.["error"]}; ${fields?.["fix"]}`);
    if (line.test(lines.at(-1) ?? "")) found.resolve();
  };
  let nowMs = 0;
  const ignore = (): void => {};
  const transport = new Transport({
    client: new PeerClient(),
    own,
    clock: { monotonicMs: () => nowMs, unixMs: () => nowMs },
    logger: { enabled: () => true, log },
    observer: {
      sent: ignore,
      sendFailed: ignore,
      received: ignore,
      receiveFailed: ignore,
      removed: ignore,
      reached: ignore,
      roundTrip: ignore,
    },
    receive: ignore,
    receiveRenewals: ignore,
    unreachable: ignore,
    removed: ignore,
  });
  onTestFinished(() => transport.stop());
  transport.setMembers([{ id: 7n, peerUrls: [url] }]);
  nowMs = 5000;
  await found.promise;
  return lines;
}

test.each<[string, RequestListener, RegExp]>([
  ["a client port", answering(404, "404 page not found"), /status 404.*port of --listen-peer-urls/],
  ["a web page", page, /status 200: <html>;.*port of --listen-peer-urls/],
  ["a later release", answering(412, "incompatible version", ofEtcd), /minor version/],
  ["a TLS port", answering(400, "Client sent an HTTP request to an HTTPS server."), /begin.*https/],
])("the log says once that %s answers for a peer", async (_, listener, line) => {
  const server = createServer(listener);
  let asked = 0;
  const askedAgain = Promise.withResolvers<void>();
  server.on("request", () => void (++asked > 3 && askedAgain.resolve()));
  const lines = await told(await urlOf(server), line);
  await askedAgain.promise;
  expect(lines).toHaveLength(1);
});

test("another cluster is logged with the error that entrypoint scripts wait for", async () => {
  const url = await urlOf(createServer(answering(412, "cluster ID mismatch", ofEtcd)));
  expect(await told(url, /--initial-cluster-token/)).toEqual([
    "request sent was ignored by remote peer due to cluster ID mismatch: cluster ID mismatch; undefined",
    expect.stringMatching(/^peer cannot be reached: /),
  ]);
});

test("the log names other reasons why a peer is not reached", async () => {
  const plain = await urlOf(createServer(page));
  await told("http://127.0.0.1:1", /dial 127.0.0.1:1: connection refused; check that it runs/);
  await told("http://127.0.0.256:1", /ENOTFOUND.*DNS|EAI_AGAIN.*DNS/);
  await told("http://127.0.0.1:238000", /member update/);
  await told(plain.replace("http", "https"), /TLS: wrong version number; its port has no TLS/);
});

test("a web page in the place of the leader is no answer about a lease", async () => {
  const url = await urlOf(createServer(page));
  const leases = new LeaderClient({
    client: new PeerClient(),
    leaderUrls: () => [url],
    leaderSignal: () => new AbortController().signal,
    whenLed: async () => {},
    timeoutMs: 100,
    batches: { renew: async () => undefined },
  });
  expect(await leases.renew(5n)).toEqual({ kind: "refused", error: rpcErrors.timeout });
  expect(await leases.timeToLive(5n, true)).toEqual({ kind: "refused", error: rpcErrors.timeout });
});

test("a connection that is taken and never answered gets no state", async () => {
  const url = await urlOf(createTcpServer((socket) => void socket.on("error", () => {})));
  const metadata = {
    index: 5,
    term: 1,
    confState: {
      voters: [1n],
      learners: [],
      votersOutgoing: [],
      learnersNext: [],
      autoLeave: false,
    },
  };
  const snapshot = { data: new Uint8Array(), metadata };
  const state: StateStream = {
    snapshot,
    isPageSnapshot: false,
    sizeBytes: 10,
    next: async () => {
      throw new Error("the state was read");
    },
    close: () => {},
  };
  const message = createMessage({ type: MessageType.MsgSnap, from: 1n, to: 7n, term: 1 });
  const { signal } = new AbortController();
  const post = { client: new PeerClient(), own, url, signal, pace: async () => {}, takingMs: 50 };
  await expect(postSnapshot(post, message, state)).rejects.toThrow("taken the connection");
});

test("a snapshot whose export fails ends at once, and its receiver sees that it is incomplete", async () => {
  const received = Promise.withResolvers<boolean>();
  const url = await urlOf(
    createServer((request) => {
      request.on("error", () => {}).on("close", () => received.resolve(request.complete));
      request.resume();
    }),
  );
  const state: StateStream = {
    snapshot: {
      data: new Uint8Array(),
      metadata: { index: 5, term: 1, confState: EMPTY_CONF_STATE },
    },
    isPageSnapshot: false,
    sizeBytes: 10,
    next: () => Promise.reject(new Error("the disk is almost full")),
    close: () => {},
  };
  const message = createMessage({ type: MessageType.MsgSnap, from: 1n, to: 7n, term: 1 });
  const { signal } = new AbortController();
  const post = { client: new PeerClient(), own, url, signal, pace: async () => {} };
  await expect(postSnapshot(post, message, state)).rejects.toThrow("the disk is almost full");
  expect(await received.promise).toBe(false);
});

test("a snapshot that is rejected while it is being sent ends with the peer's reason", async () => {
  const url = await urlOf(
    createServer(async (request, response) => {
      const chunks = request[Symbol.asyncIterator]();
      for (let bytes = 0; bytes < 100_000;) bytes += (await chunks.next()).value.length;
      response.writeHead(500).end("no space");
    }),
  );
  const state: StateStream = {
    snapshot: {
      data: new Uint8Array(),
      metadata: { index: 5, term: 1, confState: EMPTY_CONF_STATE },
    },
    isPageSnapshot: false,
    sizeBytes: 1e9,
    next: () => nextTurn({ kind: "chunk", bytes: new Uint8Array(16_384) }),
    close: () => {},
  };
  const message = createMessage({ type: MessageType.MsgSnap, from: 1n, to: 7n, term: 1 });
  const { signal } = new AbortController();
  const post = { client: new PeerClient(), own, url, signal, pace: async () => {} };
  await expect(postSnapshot(post, message, state)).rejects.toThrow("status 500 no space");
});
