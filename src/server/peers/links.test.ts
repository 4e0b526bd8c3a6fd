// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Members on loopback that exchange messages, and messages from strangers.

import { once } from "node:events";
import { createServer, request as httpRequest, type Server, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { setImmediate as nextIteration } from "node:timers/promises";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { silentLogger } from "../../base/contracts/logger.ts";
import { PAGE_FORMAT } from "../../core/backend/index.ts";
import {
  createMessage,
  EntryType,
  encoded,
  encodeMessage,
  type Message,
  MessageType,
} from "../../core/raft/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import type { ArrivingState } from "../bootstrap/index.ts";
import { FrameDecoder, linkHeartbeats, renewalsMessage, type StreamKind } from "./frames.ts";
import { type PeerIdentity, requestHeaders, VERSION_HEADER } from "./headers.ts";
import { STREAM_BYTES_MAX } from "./outgoing-stream.ts";
import { PeerClient, readWhole } from "./peer-request.ts";
import { RaftRoutes } from "./raft-routes.ts";
import { createPeerServer } from "./server.ts";
import { PAGE_FORMAT_PATH, pageFormatRoute, takesPageSnapshots } from "./state/page-format.ts";
import { snapshotRoute } from "./state/snapshot-route.ts";
import { frameOf } from "./testing/frame-of.ts";
import { Transport } from "./transport.ts";

const CLUSTER_ID = 0xabcn;
const REMOVED_ID = 99n;
const REQUEST_BYTES_MAX = 12_000_000;
const nodes: Node[] = [];

afterEach(() => {
  for (const node of nodes.splice(0)) node.stop();
});

/** A member as seen by its peers: a port and its links. */
class Node {
  readonly received: Message[] = [];
  readonly renewals: string[] = [];
  readonly lost: bigint[] = [];
  readonly gone: bigint[] = [];
  readonly logged: string[] = [];
  readonly transport: Transport;
  readonly url: string;
  readonly reached = new Map<bigint, boolean>();
  readonly #server: Server;
  readonly #waiting = new Set<() => void>();

  private constructor(own: PeerIdentity, listener: Server) {
    this.#server = listener;
    const [url = ""] = own.peerUrls;
    this.url = url;
    const receive = (message: Message): void => {
      this.received.push(message);
      for (const look of this.#waiting) look();
    };
    this.transport = new Transport({
      client: new PeerClient(),
      own,
      clock: systemClock,
      logger: silentLogger,
      observer: {
        sent: () => {},
        sendFailed: () => {},
        received: () => {},
        receiveFailed: () => {},
        removed: () => {},
        reached: (id, isReached) => this.reached.set(id, isReached),
        roundTrip: () => {},
      },
      receive,
      receiveRenewals: (from, bytes, term) => {
        this.renewals.push(`${from}: ${bytes}${term > 0 ? ` in term ${term}` : ""}`);
        for (const look of this.#waiting) look();
      },
      unreachable: (id) => this.lost.push(id),
      gone: (id) => this.gone.push(id),
      removed: () => {},
    });
    const isRemoved = (id: bigint): boolean => id === REMOVED_ID;
    const routes = new RaftRoutes({
      transport: this.transport,
      isRemoved,
      receive,
      logger: { enabled: () => true, log: (_, __, message) => void this.logged.push(message) },
      requestBytesMax: REQUEST_BYTES_MAX,
    });
    const keep = async ({ snapshot }: Message, { bytes }: ArrivingState) => {
      for await (const chunk of bytes) void chunk;
      return snapshot ?? expect.unreachable();
    };
    const paths = new Map([
      ["/raft", routes.post],
      ["/raft/stream/", routes.stream],
      ["/raft/snapshot", snapshotRoute({ routes, keep, receive })],
      [PAGE_FORMAT_PATH, pageFormatRoute(routes)],
    ]);
    const server = createPeerServer(paths, silentLogger);
    listener.on("connection", (socket) => server.emit("connection", socket));
  }

  static async start(memberId: bigint): Promise<Node> {
    const listener = createServer();
    listener.removeAllListeners("connection");
    listener.listen(0, "127.0.0.1");
    await once(listener, "listening");
    const { port } = listener.address() as AddressInfo;
    const peerUrls = [`http://127.0.0.1:${port}`];
    const node = new Node({ memberId, clusterId: CLUSTER_ID, peerUrls }, listener);
    nodes.push(node);
    return node;
  }

  get address() {
    return { id: this.transport.own.memberId, peerUrls: this.transport.own.peerUrls };
  }

  /** Resolves when a condition holds; checked after each message. */
  until(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const look = (): void => {
        if (!holds()) return;
        this.#waiting.delete(look);
        resolve();
      };
      this.#waiting.add(look);
      look();
    });
  }

  stop(): void {
    this.transport.stop();
    this.#server.close();
  }
}

function heartbeat(from: Node, to: Node, commit: number): Message {
  const ends = { from: from.transport.own.memberId, to: to.transport.own.memberId };
  return createMessage({ type: MessageType.MsgHeartbeat, ...ends, term: 1, commit });
}

async function linked(): Promise<[Node, Node]> {
  const one = await Node.start(1n);
  const two = await Node.start(2n);
  const members = [one.address, two.address];
  one.transport.setMembers(members);
  two.transport.setMembers(members);
  return [one, two];
}

test("a member that is removed still gets the message that says so", async () => {
  const [one, two] = await linked();
  await attached(one, two);
  one.transport.setMembers([one.address]);
  expect(one.transport.isPeer(2n)).toBe(false);
  one.transport.send([heartbeat(one, two, 7)]);
  await two.until(() => two.received.some(({ commit }) => commit === 7));
});

test("a member that is removed no longer counts as an active peer", async () => {
  const [one, two] = await linked();
  await attached(one, two);
  expect(one.reached.get(2n)).toBe(true);
  one.transport.setMembers([one.address]);
  await expect.poll(() => one.reached.get(2n)).toBe(false);
});

test("messages reach the other member in both directions, in their order", async () => {
  const [one, two] = await linked();
  const numbers = Array.from({ length: 100 }, (_, at) => at + 1);
  // Before there are streams, single requests may overtake each other: raft allows that.
  one.transport.send([heartbeat(one, two, 0)]);
  two.transport.send([heartbeat(two, one, 0)]);
  await Promise.all([one, two].map((node) => node.until(() => node.received.length > 0)));
  await attached(one, two);
  one.received.length = 0;
  two.received.length = 0;
  for (const commit of numbers) one.transport.send([heartbeat(one, two, commit)]);
  for (const commit of numbers) two.transport.send([heartbeat(two, one, commit)]);
  for (const node of [one, two]) {
    await node.until(() => node.received.length === numbers.length);
    expect(node.received.map(({ commit }) => commit)).toEqual(numbers);
  }
});

test("large and small entries arrive whole over a stream", async () => {
  // First, since a stream would time out while this blocks the thread.
  const sent = [[0, 3], [3_000_000], [40_000, 0, 1, 70_000], [600, 600]].map((sizes) => {
    const entries = sizes.map((length, index) => {
      const data = Uint8Array.from({ length }, (_, at) => (at % 251) + index);
      return { type: EntryType.normal, term: 1, index, data };
    });
    return createMessage({ type: MessageType.MsgApp, from: 1n, to: 2n, term: 1, entries });
  });
  const [one, two] = await linked();
  await attached(one, two);
  one.transport.send(sent);
  await two.until(() => two.received.length === sent.length);
  const text = (message: Message): string =>
    Buffer.from(encoded(encodeMessage, message)).toString("latin1");
  expect(two.received.map(text).join() === sent.map(text).join()).toBe(true);
});

test("renewals share the stream of Raft's messages, and are not passed to Raft", async () => {
  const [one, two] = await linked();
  expect(one.transport.sendRenewals(2n, Uint8Array.of(1))).toBe("unreachable");
  expect(one.transport.sendRenewals(0n, Uint8Array.of(2))).toBe("unreachable");
  await attached(one, two);
  expect(one.transport.sendRenewals(2n, Uint8Array.of(3, 4), false, 5)).toBe("sent");
  one.transport.send([heartbeat(one, two, 7)]);
  await two.until(() => two.received.length > 0);
  expect(two.renewals).toEqual(["1: 3,4 in term 5"]);
  expect(two.received.map(({ commit }) => commit)).toEqual([7]);
});

test("a member that dials with etcd's headers gets no renewals", async () => {
  const one = await Node.start(1n);
  const two = await Node.start(2n);
  one.transport.setMembers([one.address, two.address]);
  const headers = { ...requestHeaders(two.transport.own), "X-Raft-To": "1" };
  const stream = { url: one.url, path: "/raft/stream/message/2", method: "GET", headers } as const;
  const request = new PeerClient().open({ ...stream, timeoutMs: 60_000 });
  onTestFinished(() => void request.on("error", () => {}).destroy());
  await once(request.end(), "response");
  expect(one.transport.sendRenewals(2n, Uint8Array.of(1))).toBe("unsupported");
});

test("a member that cannot dial its leader gets the responses to its renewals", async () => {
  const leader = await Node.start(1n);
  const follower = await Node.start(2n);
  follower.transport.setMembers([{ id: 1n, peerUrls: ["http://127.0.0.1:1"] }, follower.address]);
  leader.transport.setMembers([leader.address, follower.address]);
  await eventually(() => follower.transport.sendRenewals(1n, Uint8Array.of(3)) === "sent");
  await leader.until(() => leader.renewals.length > 0);
  expect(leader.transport.sendRenewals(2n, Uint8Array.of(4), true)).toBe("sent");
  await follower.until(() => follower.renewals.length > 0);
  expect([leader.renewals, follower.renewals, follower.received]).toEqual([["2: 3"], ["1: 4"], []]);
});

test("renewals that a stranger posts are rejected", async () => {
  const [one] = await linked();
  const renewals = new Uint8Array(encoded(encodeMessage, renewalsMessage(Uint8Array.of(1))));
  const response = await fetch(`${one.url}/raft`, {
    method: "POST",
    headers: good,
    body: renewals,
  });
  expect([response.status, one.renewals]).toEqual([500, []]);
});

/** The member 2 as a server that responds to a request only when the test does. */
async function scriptedPeer(one: Node, ...urlsBefore: string[]) {
  const held = new Map<string, ServerResponse[]>();
  const server = createServer(({ url = "" }, response) => {
    held.set(url, [...(held.get(url) ?? []), response]);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  one.transport.setMembers([one.address, { id: 2n, peerUrls: [...urlsBefore, url] }]);
  const next = async (path: string): Promise<ServerResponse> => {
    await eventually(() => Boolean(held.get(path)?.length));
    return held.get(path)?.shift() as ServerResponse;
  };
  const accept = async (kind: StreamKind): Promise<ServerResponse> => {
    const response = await next(`/raft/stream/${kind}/1`);
    response.writeHead(200, { [VERSION_HEADER]: "3.7.0" }).flushHeaders();
    return response;
  };
  const close = (): void => server.close().closeAllConnections();
  return { next, accept, close, isActive: () => one.transport.activeSinceMs(2n) !== undefined };
}

const append = createMessage({ type: MessageType.MsgApp, from: 1n, to: 2n, term: 1, commit: 5 });

test("a post or a dial that fails after a stream has opened leaves the peer active", async () => {
  const one = await Node.start(1n);
  const two = await scriptedPeer(one);
  one.transport.send([append]);
  const post = await two.next("/raft");
  await two.accept("message");
  await eventually(two.isActive);
  const sinceMs = one.transport.activeSinceMs(2n);
  post.destroy();
  await eventually(() => one.lost.length > 0);
  (await two.next("/raft/stream/msgapp/1")).destroy();
  await two.next("/raft/stream/msgapp/1");
  expect(one.transport.activeSinceMs(2n)).toBe(sinceMs);
  expect(one.transport.sendRenewals(2n, Uint8Array.of(1))).toBe("unsupported");
});

test("the loss of a stream deactivates the peer until data arrives on the other", async () => {
  const one = await Node.start(1n);
  const two = await scriptedPeer(one);
  const appends = await two.accept("msgapp");
  await eventually(two.isActive);
  const messages = await two.accept("message");
  const frame = Buffer.from(frameOf("message", append));
  messages.write(frame);
  await one.until(() => one.received.length === 1);
  appends.destroy();
  await eventually(() => !two.isActive());
  messages.write(frame);
  await one.until(() => one.received.length === 2);
  expect(two.isActive()).toBe(true);
  messages.destroy();
  await eventually(() => !two.isActive());
});

test("without its stream, an append is posted to the URL that works, apart from heartbeats", async () => {
  const one = await Node.start(1n);
  const two = await scriptedPeer(one, "http://127.0.0.1:1");
  await two.accept("message");
  await eventually(two.isActive);
  const headers = requestHeaders({ ...stranger, memberId: 2n }, 1n);
  const stream = await fetch(`${one.url}/raft/stream/message/2`, { headers });
  const beat = createMessage({ type: MessageType.MsgHeartbeat, from: 1n, to: 2n, term: 1 });
  one.transport.send([append, beat]);
  const types: number[] = [];
  const ends = { from: 1n, to: 2n };
  const decoder = new FrameDecoder(
    "message",
    ends,
    ({ type }) => types.push(type),
    () => {},
  );
  for await (const bytes of stream.body ?? []) {
    decoder.push(bytes, 0, bytes.length);
    if (types.length > 0) break;
  }
  expect(types).toEqual([MessageType.MsgHeartbeat]);
  const posted = await readWhole((await two.next("/raft")).req, 1000);
  expect(posted).toEqual(Buffer.from(encoded(encodeMessage, append)));
});

test("a timeout of the stream of appends is reported while the stream of heartbeats lasts", async () => {
  const open = vi.spyOn(PeerClient.prototype, "open");
  onTestFinished(() => open.mockRestore());
  const one = await Node.start(1n);
  const two = await scriptedPeer(one);
  const heartbeats = await two.accept("message");
  await eventually(two.isActive);
  (await two.accept("msgapp")).end();
  await two.accept("msgapp");
  const at = open.mock.calls.findLastIndex(([{ path }]) => path.includes("msgapp"));
  const request = open.mock.results[at]?.value;
  await once(request, "response");
  expect(one.transport.appendTimeoutAtMs(2n)).toBeUndefined();
  request.setTimeout(1);
  await eventually(() => one.transport.appendTimeoutAtMs(2n) !== undefined);
  heartbeats.destroy();
  await two.accept("message");
  await eventually(two.isActive);
  expect(one.transport.appendTimeoutAtMs(2n)).toBeUndefined();
});

test("a part of an append counts as arrived, but a link heartbeat does not", async () => {
  const one = await Node.start(1n);
  const appends = await (await scriptedPeer(one)).accept("msgapp");
  await new Promise((written) => appends.write(linkHeartbeats.msgapp, written));
  appends.write(Buffer.from(frameOf("msgapp", append)).subarray(0, 10));
  await eventually(() => one.transport.arrivedBytes(2n) >= 10);
  expect([one.transport.arrivedBytes(2n), one.received]).toEqual([10, []]);
});

test.each(["/raft", "/raft/snapshot"])("a part of a post to %s counts as arrived", async (path) => {
  const one = await Node.start(1n);
  await scriptedPeer(one);
  const onPost = vi.spyOn(one.transport, "onPost");
  const headers = {
    ...requestHeaders({ ...one.transport.own, memberId: 2n }, 1n),
    "content-length": 100,
  };
  const post = httpRequest(one.url + path, { method: "POST", headers }).on("error", () => {});
  post.flushHeaders();
  await eventually(() => onPost.mock.calls.length > 0);
  expect(one.transport.arrivedBytes(2n)).toBe(0);
  post.write(Buffer.alloc(4));
  await eventually(() => one.transport.arrivedBytes(2n) === 4);
  post.destroy();
  await eventually(() => one.transport.arrivedBytes(2n) === 0);
});

test("a member whose streams and port are closed is reported as gone", async () => {
  const [one, two] = await linked();
  await attached(one, two);
  two.stop();
  await eventually(() => one.gone.length > 0);
  expect(one.gone).toEqual([2n]);
});

/** Opens the stream of member 2 at `one`. Returns a function that closes it. */
async function dialAsTwo(one: Node, headers: Record<string, string>): Promise<() => void> {
  const stream = { url: one.url, path: "/raft/stream/message/2", method: "GET", headers } as const;
  const request = new PeerClient().open({ ...stream, timeoutMs: 60_000 }).on("error", () => {});
  onTestFinished(() => void request.destroy());
  await once(request.end(), "response");
  return () => request.destroy();
}

/** Resolves when the member has dialled its peer several more times. */
async function moreDials(): Promise<void> {
  const open = vi.spyOn(PeerClient.prototype, "open");
  await eventually(() => open.mock.calls.filter(([{ method }]) => method === "GET").length > 6);
  open.mockRestore();
}

test("a member is not gone while a stream that it has opened remains, and is reported once", async () => {
  const one = await Node.start(1n);
  const two = await scriptedPeer(one);
  const hangUp = await dialAsTwo(one, requestHeaders({ ...stranger, memberId: 2n }, 1n));
  two.close();
  await moreDials();
  expect(one.gone).toEqual([]);
  hangUp();
  await eventually(() => one.gone.length > 0);
  await moreDials();
  expect(one.gone).toEqual([2n]);
});

test.each([
  { name: "an etcd", otherUrls: [], isEtcd: true },
  { name: "a member with a URL that fails otherwise", otherUrls: ["https://:2380"], isEtcd: false },
])("$name is never reported as gone", async ({ otherUrls, isEtcd }) => {
  const one = await Node.start(1n);
  const two = await scriptedPeer(one, ...otherUrls);
  const own = { ...stranger, memberId: 2n };
  const headers = isEtcd ? { ...requestHeaders(own), "X-Raft-To": "1" } : requestHeaders(own, 1n);
  (await dialAsTwo(one, headers))();
  two.close();
  await moreDials();
  expect(one.gone).toEqual([]);
});

test("a member is known as etcdx from its stream, until it is long away or returns as etcd", async () => {
  const one = await Node.start(1n);
  const two = await scriptedPeer(one);
  const own = { ...stranger, memberId: 2n };
  expect(one.transport.isEtcdx(2n)).toBe(false);
  (await dialAsTwo(one, requestHeaders(own, 1n)))();
  two.close();
  await eventually(() => one.gone.length > 0);
  expect(one.transport.isEtcdx(2n)).toBe(true);
  const laterMs = systemClock.monotonicMs() + 30_000;
  const clock = vi.spyOn(systemClock, "monotonicMs").mockReturnValue(laterMs);
  const isKnownLater = one.transport.isEtcdx(2n);
  clock.mockRestore();
  expect(isKnownLater).toBe(false);
  await dialAsTwo(one, { ...requestHeaders(own), "X-Raft-To": "1" });
  expect(one.transport.isEtcdx(2n)).toBe(false);
});

test("a stream takes all proposals that have waited together, even beyond its limit", async () => {
  const [one, two] = await linked();
  await attached(one, two);
  const data = new Uint8Array(STREAM_BYTES_MAX / 2 + 1);
  const entries = [{ type: EntryType.normal, term: 0, index: 0, data }];
  const proposal = createMessage({ type: MessageType.MsgProp, from: 1n, to: 2n, term: 1, entries });
  one.transport.send([proposal, proposal, proposal]);
  expect(one.lost).toEqual([]);
  one.transport.send([proposal]);
  expect(one.lost).toEqual([2n]);
});

async function eventually(holds: () => boolean): Promise<void> {
  while (!holds()) await nextIteration();
}

/** Resolves when both have connected to each other. */
async function attached(one: Node, two: Node): Promise<void> {
  await eventually(() => one.transport.connectedPeers + two.transport.connectedPeers === 2);
}

test.each([
  "http://127.0.0.1:1",
  // What Go takes as a URL, and nobody can reach.
  "http://127.0.0.256:2380",
  "http://127.0.0.1:238000",
  "http://not-there.invalid.1:2380",
  "https://:2380",
])("a message to nobody, at %s, is told as lost", async (url) => {
  const one = await Node.start(1n);
  const away = { id: 7n, peerUrls: [url] };
  one.transport.setMembers([one.address, away]);
  const ends = { from: 1n, to: 7n };
  one.transport.send([createMessage({ type: MessageType.MsgHeartbeat, ...ends, term: 1 })]);
  await eventually(() => one.lost.length > 0);
  expect(one.lost[0]).toBe(7n);
});

const stranger: PeerIdentity = { memberId: 5n, clusterId: CLUSTER_ID, peerUrls: [] };
const good = requestHeaders(stranger, 1n);
const body = encoded(
  encodeMessage,
  createMessage({ type: MessageType.MsgHeartbeat, from: 5n, to: 1n, term: 1 }),
);

test.for([
  ["GET", "/raft", {}, 405, "Method Not Allowed"],
  ["POST", "/raft", { "X-Server-Version": "2.3.0" }, 412, "incompatible version"],
  ["POST", "/raft", { "X-Min-Cluster-Version": "9.0.0" }, 412, "incompatible version"],
  ["POST", "/raft", { "X-Etcd-Cluster-ID": "def" }, 412, "cluster ID mismatch"],
  ["POST", "/raft", {}, 204, ""],
  ["GET", "/raft/stream/message/5", {}, 404, "error sender not found"],
  ["GET", "/raft/stream/message/63", {}, 410, "removed member"],
  ["GET", "/raft/stream/message/zz", {}, 404, "invalid from"],
  ["GET", "/raft/stream/other/2", {}, 404, "invalid path"],
  ["GET", "/raft/stream/message/2", { "X-Raft-To": "3" }, 412, "to field mismatch"],
  [
    "POST",
    "/raft/snapshot",
    {},
    400,
    "failed to decode raft message (a message of 578730149001109505 bytes)",
  ],
  ["GET", PAGE_FORMAT_PATH, {}, 200, PAGE_FORMAT],
  ["GET", PAGE_FORMAT_PATH, { "X-Etcd-Cluster-ID": "def" }, 412, "cluster ID mismatch"],
  ["GET", "/nothing", {}, 404, "404 page not found"],
] as const)("%s %s with %o: %i", async ([method, path, headers, status, text]) => {
  const [one] = await linked();
  const response = await fetch(`${one.url}${path}`, {
    method,
    headers: { ...good, ...headers },
    ...(method === "POST" ? { body: new Uint8Array(body) } : {}),
  });
  expect([response.status, (await response.text()).trim()]).toEqual([status, text]);
});

test("a stream for another member ID is logged once, in etcd's words", async () => {
  const [one] = await linked();
  const headers = { ...good, "X-Raft-To": "3" };
  for (const kind of ["message", "msgapp"])
    await (await fetch(`${one.url}/raft/stream/${kind}/2`, { headers })).text();
  expect(one.logged).toEqual(["ignored streaming request; ID mismatch"]);
});

test("an entry may be as large as a request", async () => {
  const [one] = await linked();
  const data = new Uint8Array(REQUEST_BYTES_MAX);
  const entries = [{ type: EntryType.normal, term: 1, index: 1, data }];
  const ends = { from: 5n, to: 1n, term: 1 };
  const message = createMessage({ type: MessageType.MsgApp, ...ends, entries });
  const large = new Uint8Array(encoded(encodeMessage, message));
  const response = await fetch(`${one.url}/raft`, { method: "POST", headers: good, body: large });
  expect(response.status).toBe(204);
});

test("only a member that names the same form gets a page snapshot", async () => {
  const [one] = await linked();
  const client = new PeerClient();
  const { signal } = new AbortController();
  expect(await takesPageSnapshots(client, stranger, one.url, signal)).toBe(true);
  const other = createServer((_, response) => void response.end("lmdb=9"));
  other.listen(0, "127.0.0.1");
  await once(other, "listening");
  const { port } = other.address() as AddressInfo;
  expect(await takesPageSnapshots(client, stranger, `http://127.0.0.1:${port}`, signal)).toBe(
    false,
  );
  other.close();
  expect(await takesPageSnapshots(client, stranger, `http://127.0.0.1:${port}`, signal)).toBe(
    false,
  );
});

test("garbage, half requests and broken streams end their connection and nothing else", async () => {
  const [one, two] = await linked();
  const port = Number(new URL(one.url).port);
  const head = Object.entries(good).map(([name, value]) => `${name}: ${value}\r\n`);
  const beginnings = [
    "\u0000\u0001\u0002\r\n\r\n",
    "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
    `POST /raft HTTP/1.1\r\nHost: x\r\n${head.join("")}Content-Length: 100\r\n\r\nhalf`,
    `POST /raft/snapshot HTTP/1.1\r\nHost: x\r\n${head.join("")}Content-Length: 900\r\n\r\n${"\u00ff".repeat(8)}`,
  ];
  for (const text of beginnings) {
    const socket = connect(port, "127.0.0.1");
    socket.on("error", () => {});
    socket.end(text, "latin1");
    socket.resume();
    await once(socket, "close");
  }
  two.transport.send([heartbeat(two, one, 42)]);
  await one.until(() => one.received.some(({ commit }) => commit === 42));
});
