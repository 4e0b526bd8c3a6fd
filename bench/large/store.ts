// SPDX-License-Identifier: Apache-2.0

import type { ChildProcess } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { KVService, MaintenanceService } from "../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../test/support/harness/cluster.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import type { Options } from "../options.ts";
import { runProgram } from "../run-program.ts";
import { isEtcdx, toolOf } from "../servers.ts";
import { newDirectory } from "../starts.ts";
import { LargeClient, type Order, type Probed } from "./client.ts";
import { type Costs, costsOf } from "./costs.ts";

export const STEP_CALL = { deadlineMs: 3 * 3_600_000 };
const POLL_MS = 100;
/** After the complete list, a verification lists one group of keys in so many. The hash covers the rest. */
const SAMPLE_EVERY = 50;
const FLAGS = [
  `--quota-backend-bytes=${2 ** 40}`,
  "--strict-reconfig-check=false",
  // Under saturation, a warning about each slow transaction would be a large part of the work.
  "--log-level=error",
];
const ETCDX_FLAGS = ["--memory-limit=1GiB", "--scrub-interval=0"];

export type StepResult = Costs & Partial<Probed>;

export interface StoreContext {
  readonly command: ServerCommand;
  readonly gigabytes: number;
  readonly options: Options;
  readonly cleanup: AsyncDisposableStack;
  readonly record: (step: string, result: StepResult) => void;
}

/** A cluster whose first member has the large store, and the means to measure and verify a step. */
export class LargeStore {
  readonly context: StoreContext;
  readonly directory: string;
  readonly cluster: TestCluster;
  readonly #client: LargeClient;
  #tool: ChildProcess | undefined;
  /** The first hash, which all later ones must equal. */
  #hashed: { readonly revision: number; readonly hash: number } | undefined;

  private constructor(
    context: StoreContext,
    directory: string,
    cluster: TestCluster,
    client: LargeClient,
  ) {
    this.context = context;
    this.directory = directory;
    this.cluster = cluster;
    this.#client = client;
    context.cleanup.defer(() => void this.#tool?.kill("SIGKILL"));
  }

  static async start(context: StoreContext): Promise<LargeStore> {
    const { command, gigabytes, options, cleanup } = context;
    const directory = newDirectory(options.parentDir, cleanup);
    const isGiven = (flag: string) =>
      command.words.some((word) => word.startsWith(`${flag.split("=")[0]}=`));
    const flags = [...FLAGS, ...(isEtcdx(command) ? ETCDX_FLAGS : [])];
    const args = flags.filter((flag) => !isGiven(flag));
    const cluster = await TestCluster.start([command], directory, {
      hasDefaultTimeouts: true,
      args,
    });
    cleanup.defer(() => cluster.dispose());
    const client = await LargeClient.start(gigabytes * 1e9, options.scale, cleanup);
    return new LargeStore(context, directory, cluster, client);
  }

  url(at = 0): string {
    return `http://${this.cluster.endpoints[at]}`;
  }

  order(order: Order, at = 0): Promise<string> {
    return this.#client.run(this.url(at), order);
  }

  async runTool(tool: "ctl" | "util", ...args: readonly string[]): Promise<void> {
    this.context.options.signal.throwIfAborted();
    await runProgram([...toolOf(this.context.command, tool), ...args], (child) => {
      this.#tool = child;
    });
    this.#tool = undefined;
  }

  /** Measures a step beside a client of the first member, or without one if that member is stopped. */
  async measure(step: string, work: () => Promise<unknown>): Promise<void> {
    const pids = () => [...this.cluster.processes, this.#tool].flatMap((it) => it?.pid ?? []);
    const measured = () => costsOf(this.directory, pids, work);
    if (this.cluster.member(0).process === undefined) {
      return this.context.record(step, await measured());
    }
    await this.#client.startProbe(this.url());
    const costs = await measured();
    this.context.record(step, { ...costs, ...(await this.#client.endProbe(this.url())) });
  }

  /** Polls, and ignores failed calls for as long as the members run. */
  async until(what: string, look: () => Promise<unknown>): Promise<void> {
    const deadlineMs = performance.now() + STEP_CALL.deadlineMs;
    while ((await look().catch(() => false)) === false) {
      this.context.options.signal.throwIfAborted();
      const ended = this.cluster.processes.find(({ hasExited }) => hasExited);
      if (ended !== undefined) throw new Error(`a member has exited before ${what}\n${ended.log}`);
      if (performance.now() > deadlineMs) throw new Error(`timeout before ${what}`);
      await delay(POLL_MS);
    }
  }

  /** The revision of a linearizable read. */
  async revision(at = 0): Promise<number> {
    const request = { key: Uint8Array.of(0) };
    const { header } = await this.cluster.ask(at, (it) => it.unary(KVService.range, request));
    return header?.revision ?? 0;
  }

  /** Starts a member. An interrupted step continues beside the cleanup, which would miss a new process. */
  async begin(at: number, flags: readonly string[]): Promise<void> {
    this.context.options.signal.throwIfAborted();
    await this.cluster.begin(at, flags);
  }

  /** Starts the first member again, and waits until it serves. */
  async restart(...flags: readonly string[]): Promise<void> {
    await this.cluster.kill(0);
    await this.begin(0, flags);
    await this.until("a read after the start", () => this.revision());
  }

  /** Throws if the hash differs from the first one. No compaction may follow the first call. */
  async hash(at = 0): Promise<void> {
    const revision = this.#hashed?.revision ?? (await this.revision(at));
    const { hash } = await this.cluster.ask(at, (client) =>
      client.unary(MaintenanceService.hashKV, { revision }, STEP_CALL),
    );
    this.#hashed ??= { revision, hash };
    if (hash === this.#hashed.hash) return;
    throw new Error(`the hash of revision ${revision} is ${hash}, but was ${this.#hashed.hash}`);
  }

  /** Throws unless the member has the loaded keys and values. */
  async verify(at = 0): Promise<void> {
    await this.hash(at);
    await this.order({ name: "count" }, at);
    await this.order({ name: "list", every: SAMPLE_EVERY }, at);
  }
}
