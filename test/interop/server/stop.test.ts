// SPDX-License-Identifier: Apache-2.0
// @module-tag operations
// Every call that can wait or stream, while its member or its proxy gets SIGTERM. Clients repeat a
// call elsewhere only if it ends as unavailable, or with its connection.

import { once } from "node:events";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import type { ServiceError } from "@grpc/grpc-js";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { ElectionService } from "../../../src/api/gen/v3electionpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import type { Init, MethodDescriptor } from "../../../src/api/message-codec.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import { HEALTH_PATHS } from "../../../src/server/grpc/health-service.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { grpcFrame } from "../../support/harness/grpc-frame.ts";
import { ProxyProcess } from "../../support/harness/proxy-process.ts";
import {
  asShipped,
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const UNAVAILABLE = "unavailable";
const HOLDER = 1n;
const GRPC_WAITER = 2n;
const JSON_WAITER = 3n;
/** More than the buffers of a connection hold, so that a response that is not read stays open. */
const LARGE_VALUES = 16;
const [key, name, rangeEnd] = [Buffer.from("k"), Buffer.from("queue"), Buffer.from("l")];
const raw = { encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes };

interface Call {
  readonly method: MethodDescriptor<never, never>;
  /** The path of the JSON gateway. */
  readonly route: string | undefined;
  readonly request: (lease: bigint) => object;
  /**
   * What keeps it open: a lock's holder, the lack of a quorum, or nothing. A `dialog` is a stream
   * that the client keeps open too, and a `download` one that it does not read.
   */
  readonly kind: "queue" | "quorum" | "stream" | "dialog" | "download";
}

function call<Q, R>(
  kind: Call["kind"],
  method: MethodDescriptor<Q, R>,
  route: string | undefined,
  request: (lease: bigint) => Init<Q> & object,
): Call {
  return { kind, method: method as unknown as Call["method"], route, request };
}

const healthWatch = { ...KVService.range, path: HEALTH_PATHS.watch, response: raw as never };
const CALLS: readonly Call[] = [
  call("queue", LockService.lock, "lock/lock", (lease) => ({ name, lease })),
  call("queue", ElectionService.campaign, "election/campaign", (lease) => ({ name: key, lease })),
  call("stream", ElectionService.observe, "election/observe", () => ({ name: key })),
  call("stream", healthWatch, undefined, () => ({})),
  call("dialog", WatchService.watch, "watch", () => ({ createRequest: { key } })),
  call("dialog", LeaseService.leaseKeepAlive, "lease/keepalive", (ID) => ({ ID })),
  call("download", MaintenanceService.snapshot, "maintenance/snapshot", () => ({})),
  call("download", KVService.rangeStream, undefined, () => ({ key, rangeEnd })),
  call("quorum", KVService.range, "kv/range", () => ({ key })),
  call("quorum", KVService.put, "kv/put", () => ({ key })),
  call("quorum", KVService.deleteRange, "kv/deleterange", () => ({ key })),
  call("quorum", KVService.txn, "kv/txn", () => ({ success: [{ requestPut: { key } }] })),
  call("quorum", KVService.compact, "kv/compaction", () => ({ revision: 2, physical: true })),
  call("quorum", LeaseService.leaseGrant, "lease/grant", () => ({ TTL: 60 })),
  call("quorum", LeaseService.leaseRevoke, "lease/revoke", (ID) => ({ ID })),
  call("quorum", LeaseService.leaseTimeToLive, "lease/timetolive", (ID) => ({ ID })),
  call("quorum", ClusterService.memberList, "cluster/member/list", () => ({ linearizable: true })),
  call("quorum", MaintenanceService.alarm, "maintenance/alarm", () => ({})),
  call("quorum", AuthService.roleAdd, "auth/role/add", () => ({ name: "role" })),
  call("quorum", LockService.lock, "lock/lock", (lease) => ({ name, lease })),
  call("quorum", LockService.unlock, "lock/unlock", () => ({ key })),
  call("quorum", ElectionService.leader, "election/leader", () => ({ name })),
];

/** Reads the rest of an open call, and resolves with how it has ended. */
type Ending = () => Promise<string>;

const outcomeOf = ({ code, details }: Pick<ServiceError, "code" | "details">): string =>
  code === GrpcCode.unavailable ? UNAVAILABLE : `${code}: ${details}`;

async function openGrpc(client: GrpcClient, { kind, method, request }: Call): Promise<Ending> {
  const message = request(GRPC_WAITER) as never;
  const options = { deadlineMs: 60_000 };
  if (kind === "queue" || kind === "quorum") {
    const ended = client.unary(method, message, options).then(() => "OK", outcomeOf);
    return () => ended;
  }
  const dialog = kind === "dialog" ? client.bidi(method) : undefined;
  dialog?.write(message);
  const stream = dialog ?? client.serverStream(method, message, options);
  const ended = new Promise<string>((resolve) => {
    stream.on("error", () => {}).on("status", (status) => resolve(outcomeOf(status)));
  });
  await once(stream, "readable");
  return () => {
    stream.resume();
    return ended;
  };
}

/** Without a gRPC library, which would read ahead. */
async function openDownload(endpoint: string, { method, request }: Call): Promise<Ending> {
  const session = connect(`http://${endpoint}`).on("error", () => {});
  onTestFinished(() => session.destroy());
  const headers = { ":method": "POST", ":path": method.path, "content-type": "application/grpc" };
  const stream = session.request(headers).on("error", () => {});
  const ended = new Promise<string>((resolve) => {
    stream.on("close", () => resolve(UNAVAILABLE));
    stream.on("trailers", (trailers) => {
      const details = String(trailers["grpc-message"]);
      resolve(outcomeOf({ code: Number(trailers["grpc-status"]), details }));
    });
  });
  stream.end(grpcFrame(method.request.encode(request(GRPC_WAITER) as never)));
  await once(stream, "readable");
  return () => {
    stream.resume();
    return ended;
  };
}

async function openJson(endpoint: string, { kind, route, request }: Call): Promise<Ending> {
  const body = JSON.stringify(request(JSON_WAITER), (_, value) => {
    if (value.type === "Buffer") return Buffer.from(value).toString("base64");
    return typeof value === "bigint" ? String(value) : value;
  });
  const sent = httpRequest(`http://${endpoint}/v3/${route}`, { method: "POST", agent: false });
  const response = new Promise<IncomingMessage>((resolve, reject) => {
    sent.on("response", resolve).on("error", reject);
  });
  response.catch(() => {});
  await new Promise<void>((resolve) => {
    sent.end(body, resolve);
  });
  if (kind !== "queue" && kind !== "quorum") await response;
  return async () => {
    const lines = await response.then(text).catch(() => undefined);
    if (lines === undefined) return UNAVAILABLE;
    const last = JSON.parse(lines.trim().split("\n").at(-1) ?? "");
    const { code = 0, message } = typeof last.error === "object" ? last.error : last;
    return outcomeOf({ code, details: message });
  };
}

/** Two members, of which the first follows. `HOLDER` has the lock and leads the election. */
async function startCluster(command: ServerCommand) {
  // Without a quorum, a member that stops can wait for its request timeout.
  const cluster = await TestCluster.start([command, command], tempDir(), {
    hasDefaultTimeouts: true,
  });
  onTestFinished(() => cluster.dispose());
  await cluster.lead(1);
  await cluster.ask(1, async (client) => {
    for (const ID of [HOLDER, GRPC_WAITER, JSON_WAITER]) {
      await client.unary(LeaseService.leaseGrant, { ID, TTL: 600 });
    }
    await client.unary(LockService.lock, { name, lease: HOLDER });
    await client.unary(ElectionService.campaign, { name: key, lease: HOLDER });
    const value = Buffer.alloc(1024 * 1024);
    for (let at = 0; at < LARGE_VALUES; at++) {
      await client.unary(KVService.put, { key: Buffer.from(`k${at}`), value });
    }
  });
  await cluster.sameHash();
  return cluster;
}

/** Opens the calls, each on its own connection, and returns how those end that `stop` does not end well. */
async function wrongEndings(
  cluster: TestCluster,
  calls: readonly Call[],
  { endpoint, hasJson }: { endpoint: string; hasJson: boolean },
  stop: () => Promise<unknown>,
): Promise<string[]> {
  const endings = new Map<string, Ending>();
  let waiters = 0;
  const opened = calls.map(async (each) => {
    const client = new GrpcClient(endpoint);
    onTestFinished(() => client.close());
    const ping = () => client.unary(KVService.range, { key, serializable: true });
    await ping();
    const open = each.kind === "download" ? openDownload(endpoint, each) : openGrpc(client, each);
    endings.set(each.method.path, await open);
    // The same connection, so the server has read the call when it responds.
    await ping();
    // The gateway ends a keep-alive stream with its request.
    const isJson = hasJson && each.route !== undefined && each.route !== "lease/keepalive";
    if (isJson) endings.set(`/v3/${each.route}`, await openJson(endpoint, each));
    if (each.kind === "queue") waiters += isJson ? 2 : 1;
  });
  await Promise.all(opened);
  if (waiters > 0) await untilQueued(cluster, waiters);
  await stop();
  const ended = [...endings].map(async ([path, ending]) => `${path}: ${await ending()}`);
  return (await Promise.all(ended)).filter((line) => !line.endsWith(`: ${UNAVAILABLE}`));
}

function untilQueued(cluster: TestCluster, waiters: number): Promise<void> {
  const all = { key: Buffer.of(0), rangeEnd: Buffer.of(0), countOnly: true };
  const check = async (): Promise<void> => {
    const { count } = await cluster.ask(0, (client) => client.unary(KVService.range, all));
    expect(count).toBe(LARGE_VALUES + 2 + waiters);
  };
  return vi.waitFor(check, 30_000);
}

const ours = etcdxCommand();
const servers = [{ ...asShipped(ours), name: "etcdx as shipped" }, ours, genuineCommand()];
const withQuorum = CALLS.filter(({ kind }) => kind !== "quorum");
const proxied = withQuorum.filter(
  ({ method: { path } }) => path !== HEALTH_PATHS.watch && path !== KVService.rangeStream.path,
);

describe.each(servers.filter((each) => each !== undefined))("$name", (command) => {
  const direct = (cluster: TestCluster, calls: readonly Call[], hasJson = true) => {
    const target = { endpoint: cluster.endpoints[0] ?? "", hasJson };
    return wrongEndings(cluster, calls, target, () => cluster.kill(0, "SIGTERM"));
  };

  async function startProxy() {
    const cluster = await startCluster(command);
    const proxy = await ProxyProcess.start(command, cluster.endpoints[0] ?? "");
    onTestFinished(() => proxy.close());
    return { cluster, proxy, target: { endpoint: proxy.endpoint, hasJson: false } };
  }

  test("a member that stops ends streams and waiting locks as unavailable", async () => {
    expect(await direct(await startCluster(command), withQuorum)).toEqual([]);
  });

  test("a member that stops ends calls that wait for a quorum as unavailable", async () => {
    const cluster = await startCluster(command);
    await cluster.member(1).process?.pause();
    // etcd waits until these calls time out, and its locks and elections then lose the code.
    // Its JSON gateway may close first, and then reports the calls as canceled.
    const isOurs = command.name.startsWith("etcdx");
    const isLeftOut = ({ method }: Call): boolean =>
      !isOurs && !method.path.startsWith("/etcdserverpb.");
    const calls = CALLS.filter((each) => each.kind === "quorum" && !isLeftOut(each));
    expect(await direct(cluster, calls, isOurs)).toEqual([]);
  });

  // A proxy has none of the shipped flags.
  if (command.isShipped) return;

  test("a proxy that stops ends all calls as unavailable", async () => {
    const { cluster, proxy, target } = await startProxy();
    expect(await wrongEndings(cluster, proxied, target, () => proxy.close("SIGTERM"))).toEqual([]);
  });

  test("a proxy whose member stops ends the calls that it does not resume as unavailable", async () => {
    const { cluster, proxy, target } = await startProxy();
    const stop = async (): Promise<void> => {
      await cluster.kill(0, "SIGTERM");
      await proxy.close("SIGTERM");
    };
    expect(await wrongEndings(cluster, proxied, target, stop)).toEqual([]);
  });
});
