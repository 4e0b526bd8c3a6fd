// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { type ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { etcdxCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { POLL } from "../observer/observed-cluster.ts";

const ALL = Uint8Array.of(0);

/** All keys of a revision with their metadata, and its hash. */
export function stateOf(cluster: TestCluster, revision = 0) {
  return cluster.ask(0, async (client) => {
    const { kvs, header } = await client.unary(KVService.range, {
      key: ALL,
      rangeEnd: ALL,
      revision,
    });
    const at = revision || (header?.revision ?? 0);
    const { hash } = await client.unary(MaintenanceService.hashKV, { revision: at });
    return { revision: at, kvs, hash };
  });
}

/** A cluster, and a process of `etcdx backup` for it, until the test has finished. */
export class RecordedCluster {
  readonly cluster: TestCluster;
  /** Of `/metrics` and `/health`. */
  readonly endpoint: string;
  dataDir = join(tempDir(), "backup");
  /** Flags that reach the cluster. */
  connection: readonly string[];
  environment: Readonly<Record<string, string>> = {};
  /** Of another release; by default this checkout's. */
  program: string | undefined;
  /** The output of the command's latest process. */
  log = "";
  #child: ChildProcess | undefined;
  #closed: Promise<unknown[]> = Promise.resolve([]);

  private constructor(cluster: TestCluster, port: number) {
    this.cluster = cluster;
    this.endpoint = `127.0.0.1:${port}`;
    this.connection = [`--endpoints=${cluster.endpoints}`];
  }

  /** Starts the members only. */
  static async create(members: readonly ServerCommand[], options: ClusterOptions = {}) {
    const cluster = await TestCluster.start(members, tempDir(), options);
    const recorded = new RecordedCluster(cluster, await freePort());
    onTestFinished(async ({ task }) => {
      if (task.result?.state === "fail") console.log(recorded.log.slice(-5000));
      await Promise.all([recorded.stop("SIGKILL"), cluster.dispose()]);
    });
    return recorded;
  }

  get backups(): string {
    return join(this.dataDir, "backups");
  }

  words(...more: readonly string[]): string[] {
    const own = [`--data-dir=${this.dataDir}`, `--listen-metrics-urls=http://${this.endpoint}`];
    return ["backup", ...this.connection, ...own, "--archive-interval=1s", ...more];
  }

  /** Starts the command without waiting. */
  begin(...more: readonly string[]): void {
    const [node = "", own = ""] = etcdxCommand().words;
    const env = { ...process.env, ...this.environment };
    const child = spawn(node, [this.program ?? own, ...this.words(...more)], { env });
    this.#child = child;
    this.log = "";
    for (const output of [child.stdout, child.stderr]) {
      output.setEncoding("utf8").on("data", (text) => {
        this.log += text;
      });
    }
    this.#closed = once(child, "close");
  }

  /** Starts the command, and waits until its directory has every write so far. */
  async start(...more: readonly string[]): Promise<void> {
    this.begin(...more);
    await this.logged("recording the cluster's writes");
    await this.restorable();
  }

  async logged(text: string): Promise<void> {
    const isOver = (): boolean => this.log.includes(text) || this.#child?.exitCode !== null;
    await expect.poll(isOver, { ...POLL, interval: 10 }).toBe(true);
    if (!this.log.includes(text)) await this.#closed;
    expect(this.log).toContain(text);
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    this.signal(signal);
    await this.#closed;
  }

  async exitCode(): Promise<unknown> {
    return (await this.#closed)[0];
  }

  metric(name: string): Promise<number> {
    return readMetric(this.endpoint, name);
  }

  async health(): Promise<{ status: number; reason: string; gaps: string[] }> {
    const response = await fetch(`http://${this.endpoint}/health`);
    return {
      status: response.status,
      ...((await response.json()) as { reason: string; gaps: string[] }),
    };
  }

  /** Waits until the backups have every write so far. */
  restorable(): Promise<void> {
    return expect
      .poll(() => this.metric("etcdx_backup_restorable_seconds"), POLL)
      .toBeGreaterThan(Date.now() / 1000);
  }

  async put(key: string, value: string): Promise<number> {
    const request = { key: Buffer.from(key), value: Buffer.from(value) };
    const { header } = await this.cluster.ask(0, (client) => client.unary(KVService.put, request));
    return header?.revision ?? 0;
  }

  async compact(): Promise<void> {
    const request = { revision: await this.put("k", "v"), physical: true };
    await this.cluster.ask(0, (client) => client.unary(KVService.compact, request));
  }

  /** Runs `etcdx ctl`, which must succeed. */
  async ctl(...words: readonly string[]): Promise<string> {
    const flags = [...this.connection, "--command-timeout=30s", "--dial-timeout=30s"];
    const { status, stdout, stderr } = await runEtcdx(["ctl", ...flags, ...words]);
    expect(status, stderr).toBe(0);
    return stdout;
  }

  restore(target: number | string, ...more: readonly string[]) {
    const from = [`--from=${this.backups}`, `--to=${target}`];
    const output = more.some((flag) => /^--(output|data-dir)=/.test(flag))
      ? []
      : [`--output=${join(tempDir(), "snapshot.db")}`];
    return runEtcdx(["util", "snapshot", "restore", ...from, ...output, ...more]);
  }

  /** Starts the first member's program on a restore, and returns its state. */
  async restoredState(target: number | string, ...more: readonly string[]) {
    const restored = await TestCluster.start([this.cluster.member(0).command], tempDir(), {
      hasDefaultTimeouts: true,
      prepare: async ([member], list) => {
        const { name, dataDir, peerUrl } = member ?? expect.unreachable();
        const { status, stderr } = await this.restore(
          target,
          ...["--format=go", "--bump-revision=0", `--name=${name}`, `--data-dir=${dataDir}`],
          ...[`--initial-cluster=${list}`, `--initial-advertise-peer-urls=${peerUrl}`, ...more],
        );
        expect(status, stderr).toBe(0);
      },
    });
    return stateOf(restored).finally(() => restored.dispose());
  }

  /** The findings of `doctor --from`, as `severity: summary`. */
  async findings(): Promise<string[]> {
    const words = ["doctor", ...this.connection, `--from=${this.backups}`, "-w", "json"];
    const { findings }: { findings: Record<string, string>[] } = JSON.parse(
      (await runEtcdx(words)).stdout,
    );
    return findings
      .filter(({ check }) => check === "protection")
      .map(({ severity, summary }) => `${severity}: ${summary}`);
  }
}
