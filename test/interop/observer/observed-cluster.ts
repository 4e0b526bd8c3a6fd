// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { ClusterService, KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { type ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import { freeSeries } from "../../support/harness/free-port.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import {
  etcdxCommand,
  genuineCommand,
  olderCommands,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";

export const ETCD = genuineCommand() as ServerCommand;
export const RELEASES: readonly ServerCommand[] = [...olderCommands(), ETCD];
export const POLL = { interval: 200, timeout: 120_000 };
/** The value of the key `marked`. */
const MARK = "a value to be altered";

/** Changes the value of the key `marked` in the database of a stopped etcd. */
export function alterDatabase(dataDir: string): void {
  const path = join(dataDir, "member/snap/db");
  writeFileSync(path, readFileSync(path, "latin1").replaceAll(MARK, MARK.toUpperCase()), "latin1");
}

/** Voters, and a process of `etcdx observe` for them, until the test has finished. */
export class ObservedCluster {
  readonly cluster: TestCluster;
  /** The observer's client port. */
  readonly endpoint: string;
  peerUrl: string;
  dataDir = join(tempDir(), "observer");
  /** The launcher of the observer's next process, if it is not this checkout's. */
  program: string | undefined;
  /** The output of the observer's latest process. */
  log = "";
  #child: ChildProcess | undefined;
  #closed: Promise<unknown[]> = Promise.resolve([]);

  private constructor(cluster: TestCluster, port: number) {
    this.cluster = cluster;
    this.endpoint = `127.0.0.1:${port}`;
    this.peerUrl = `http://127.0.0.1:${port + 1}`;
  }

  /** Starts the voters only. */
  static async create(voters: readonly ServerCommand[], options: ClusterOptions = {}) {
    const cluster = await TestCluster.start(voters, tempDir(), options);
    const observed = new ObservedCluster(cluster, await freeSeries());
    onTestFinished(async ({ task }) => {
      if (task.result?.state === "fail") console.log(observed.log.slice(-5000));
      await Promise.all([observed.stop("SIGKILL"), cluster.dispose()]);
    });
    await observed.put("marked", MARK);
    return observed;
  }

  get backups(): string {
    return join(this.dataDir, "backups");
  }

  words(...more: readonly string[]): string[] {
    const client = [`--endpoints=${this.cluster.endpoints}`, "--command-timeout=30s"];
    const own = [`--peer-url=${this.peerUrl}`, `--data-dir=${this.dataDir}`];
    return ["observe", ...client, ...own, "--archive-interval=1s", ...more];
  }

  /** Starts the observer without waiting. */
  begin(...more: readonly string[]): void {
    const [node = "", program = ""] = etcdxCommand().words;
    const child = spawn(node, [this.program ?? program, ...this.words(...more)]);
    this.#child = child;
    this.log = "";
    for (const output of [child.stdout, child.stderr]) {
      output.setEncoding("utf8").on("data", (text) => {
        this.log += text;
      });
    }
    this.#closed = once(child, "close");
  }

  async start(...more: readonly string[]): Promise<void> {
    this.begin(...more);
    await this.logged("ready to serve client requests");
  }

  async logged(text: string): Promise<void> {
    await expect
      .poll(() => this.log.includes(text) || this.#child?.exitCode !== null, {
        ...POLL,
        interval: 10,
      })
      .toBe(true);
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

  metric(name: string, labels: Record<string, string> = {}) {
    return expect.poll(() => readMetric(this.endpoint, `etcdx_observer_${name}`, labels), POLL);
  }

  /** Waits until the backups have every write so far. */
  restorable(): Promise<void> {
    return this.metric("restorable_seconds").toBeGreaterThan(Date.now() / 1000);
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

  async learners() {
    const { members } = await this.cluster.ask(0, (client) =>
      client.unary(ClusterService.memberList, { linearizable: true }),
    );
    return members.filter(({ isLearner }) => isLearner);
  }

  /** Restarts the observer with another value of the key `marked`, and valid checksums. */
  async alter(): Promise<void> {
    await this.stop();
    const copy = join(tempDir(), "export");
    const exported = await runEtcdx(["util", "export", "--data-dir", this.dataDir, "--to", copy]);
    expect(exported.status, exported.stderr).toBe(0);
    alterDatabase(copy);
    for (const name of ["member/snap", "member/wal"]) {
      rmSync(join(this.dataDir, name), { recursive: true });
      cpSync(join(copy, name), join(this.dataDir, name), { recursive: true });
    }
    await this.start();
  }

  /** The findings of `doctor` that concern the observer, as `severity: summary`. */
  async findings(endpoint = this.endpoint): Promise<string[]> {
    const { stdout } = await runEtcdx(["doctor", `--endpoints=${endpoint}`, "-w", "json"]);
    const { findings }: { findings: Record<string, string>[] } = JSON.parse(stdout);
    return findings
      .filter((one) => JSON.stringify(one).includes("observer"))
      .map(({ severity, summary }) => `${severity}: ${summary}`)
      .filter((text) => !text.includes("nearly full disk"));
  }
}
