// SPDX-License-Identifier: Apache-2.0

import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { credentials } from "@grpc/grpc-js";
import { KVService } from "../../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../../support/harness/certificates.ts";
import { type ClusterOptions, TestCluster } from "../../../support/harness/cluster.ts";
import { GrpcClient } from "../../../support/harness/grpc-client.ts";
import { metricIn } from "../../../support/harness/metrics.ts";
import { ProxyProcess } from "../../../support/harness/proxy-process.ts";
import type { ServerCommand } from "../../../support/harness/server-command.ts";
import { type Address, httpGet } from "./connections.ts";
import { type PreloadOptions, pathsBelow, preloadedNode, type Subject } from "./sample.ts";

/** The default of `--max-snapshots`. */
const SNAPSHOT_FILES_MAX = 5;
/** Members take milliseconds for a scrape, so waits scrape them less often than they poll. */
const SCRAPE_GAP_MS = 80;
/** Varying timeouts would slowly fill the connection's caches of headers. The member times a write out itself. */
const NO_DEADLINE = { deadlineMs: Infinity };

export interface StageOptions extends PreloadOptions {
  /** A built checkout. */
  readonly checkout: string;
  readonly hasClientThread: boolean;
}

export interface Repeater {
  /** Causes the event, and rejects unless it has happened. `serial` counts from 1. */
  once(serial: number): Promise<unknown>;
  /** Called before each sample, to wait for what the events have left to expire. */
  settle?(): Promise<unknown>;
  /** The objects that each repetition adds to a bounded cache which is too large for a run to fill. */
  readonly cachedObjects?: number;
}

/** The processes and files for the repetitions of one event. */
export class Stage implements AsyncDisposable {
  readonly directory = mkdtempSync(join(tmpdir(), "etcdx-leaks-"));
  readonly cleanup = new AsyncDisposableStack();
  /** They replace shipped flags of the same name. */
  readonly flags: readonly string[];
  command: ServerCommand;
  /** If set, the members only serve this process, and are not measured. */
  onlySubject: Subject | undefined;
  readonly #clients: GrpcClient[] = [];
  readonly #proxies: Subject[] = [];
  #cluster: TestCluster | undefined;

  constructor(options: StageOptions) {
    this.cleanup.defer(() =>
      rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 }),
    );
    const words = [
      ...preloadedNode(this.directory, options),
      join(options.checkout, "bin/etcdx"),
      "server",
    ];
    this.command = { name: "etcdx", words, isShipped: true };
    this.flags = [
      `--client-threads=${Number(options.hasClientThread)}`,
      "--backup-interval=1h",
      "--log-level=info",
      // On a busy machine, the lists of recent slow requests and warnings would fill during a window.
      "--warning-unary-request-duration=1m",
      "--warning-apply-duration=1m",
      // The first scrub would compile its code after a minute, in the middle of a window.
      "--scrub-interval=0",
      // The Raft log in memory reaches its limit during the warm-up.
      "--snapshot-catchup-entries=10",
    ];
  }

  get cluster(): TestCluster {
    assert(this.#cluster, "the cluster has not been started");
    return this.#cluster;
  }

  get subjects(): Subject[] {
    if (this.onlySubject !== undefined) return [this.onlySubject];
    const members = this.cluster.members.flatMap(({ name, dataDir, process }, at) => {
      const metrics = () => this.#scrape(at);
      return process === undefined ? [] : { name, pid: process.pid, dataDir, metrics };
    });
    return [...members, ...this.#proxies];
  }

  /** Starts members, of which the first is the leader, and waits for their first backup. */
  async start(members: number, options: ClusterOptions = {}): Promise<TestCluster> {
    const args = [...this.flags, ...(options.args ?? [])];
    const commands = Array.from({ length: members }, () => this.command);
    const cluster = await TestCluster.start(commands, this.directory, {
      hasDefaultTimeouts: members === 1,
      ...options,
      args,
    });
    this.#cluster = this.cleanup.adopt(cluster, () => cluster.dispose());
    await cluster.lead(0);
    await this.put();
    await this.exceeded("etcdx_last_backup_seconds", 0);
    return cluster;
  }

  /** Creates a CA, and one certificate for members, proxies and clients. */
  async certify() {
    const authority = await TestAuthority.create("test", this.directory);
    const files = {
      caFile: authority.caFile,
      ...(await authority.issue("member", { lifeMs: 86_400_000 })),
    };
    const tls = {
      ca: readFileSync(files.caFile),
      key: readFileSync(files.keyFile),
      cert: readFileSync(files.certFile),
    };
    return { authority, files, tls };
  }

  async startProxy(args: readonly string[] = [], tls?: Address["tls"]): Promise<Address> {
    const secured = tls && credentials.createSsl(tls.ca, tls.key, tls.cert);
    const proxy = await ProxyProcess.start(
      this.command,
      this.cluster.endpoints[0] ?? "",
      args,
      secured,
    );
    this.cleanup.defer(() => proxy.close());
    const address = { port: Number(proxy.endpoint.split(":")[1]), tls };
    this.#proxies.push({
      name: "proxy",
      pid: proxy.pid,
      metrics: () => httpGet(address, "/proxy/metrics"),
    });
    return address;
  }

  address(at = 0): Address {
    return { port: this.cluster.member(at).ports.client };
  }

  connect({ port }: Address): GrpcClient {
    return this.cleanup.adopt(new GrpcClient(`127.0.0.1:${port}`), (client) => client.close());
  }

  client(at = 0): GrpcClient {
    this.#clients[at] ??= this.connect(this.address(at));
    return this.#clients[at];
  }

  /** Returns the new revision. */
  async put(): Promise<number> {
    const { header } = await this.client().unary(
      KVService.put,
      {
        key: Buffer.from("key"),
        value: Buffer.from("value"),
      },
      NO_DEADLINE,
    );
    return header?.revision ?? 0;
  }

  /** Writes, and removes all history. Returns the revision. */
  async compact(): Promise<number> {
    const revision = await this.put();
    await this.client().unary(KVService.compact, { revision, physical: true }, NO_DEADLINE);
    return revision;
  }

  /** A client thread responds with a single series while the main thread is busy. */
  #scrape(at: number): Promise<string> {
    return this.cluster.until("complete scrape", async () => {
      const text = await httpGet(this.address(at), "/metrics");
      return text.includes("etcd_server_has_leader") ? text : undefined;
    });
  }

  /** NaN if the member has no such series. */
  async metric(name: string, at = 0, labels: Record<string, string> = {}): Promise<number> {
    return metricIn(await this.#scrape(at), name, labels);
  }

  async until(what: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
    await this.cluster.until(what, async () => (await isTrue()) || undefined);
  }

  /** Waits until a metric is above `value`, and returns it. */
  exceeded(
    name: string,
    value: number,
    at = 0,
    labels: Record<string, string> = {},
  ): Promise<number> {
    return this.cluster.until(`${name} above ${value}`, async () => {
      const found = await this.metric(name, at, labels);
      return found > value ? found : delay(SCRAPE_GAP_MS, undefined);
    });
  }

  /** Waits for a new line in the first member's log, after calling `cause`. */
  async logged(text: string, cause: () => unknown = () => {}): Promise<void> {
    const { process } = this.cluster.member(0);
    process?.clearLog();
    await cause();
    await this.until(`"${text}" in the log`, () => process?.log.includes(text) === true);
  }

  /** Waits until the members have purged the files of old Raft snapshots. */
  purged(): Promise<void> {
    const count = (directory: string) =>
      pathsBelow(directory).filter((path) => path.endsWith(".snap")).length;
    return this.until("purge of snapshot files", () =>
      this.cluster.members.every(({ dataDir }) => count(dataDir) <= SNAPSHOT_FILES_MAX),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cleanup.disposeAsync();
  }
}
