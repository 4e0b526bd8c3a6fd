// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { Etcd } from "../../../../src/library/client/etcd.ts";
import { freePort } from "../../../support/harness/free-port.ts";
import { metricIn, metricsText } from "../../../support/harness/metrics.ts";

const COMMAND_MS_MAX = 300_000;
const WAIT_MS_MAX = 180_000;
const POLL_MS = 500;

export async function until(what: string, isThere: () => Promise<boolean>): Promise<void> {
  const untilMs = performance.now() + WAIT_MS_MAX;
  for (let cause: unknown; ; await delay(POLL_MS)) {
    try {
      if (await isThere()) return;
    } catch (error) {
      cause = error;
    }
    if (performance.now() > untilMs) throw new Error(`timeout before ${what}`, { cause });
  }
}

export interface Member {
  readonly name: string;
  readonly process: ChildProcess;
  readonly metricsUrl: string;
}

/** Local members of `etcdx init`, which are managed by the steps that it prints. */
export class InitCluster implements AsyncDisposable {
  readonly members = new Map<string, Member>();
  /** The built checkout whose program runs all commands, and the members that start from now on. */
  checkout: string;
  readonly directory: string;
  /** Rejects when a member exits by itself. */
  readonly crashed: Promise<never>;
  readonly #crash = new AbortController();
  readonly #settings: Readonly<Record<string, string>>;
  readonly #environment: Readonly<Record<string, string>>;

  constructor(
    directory: string,
    checkout: string,
    settings: Readonly<Record<string, string>>,
    environment: Readonly<Record<string, string>>,
  ) {
    const { signal } = this.#crash;
    this.crashed = once(signal, "abort").then(() => Promise.reject(signal.reason));
    this.crashed.catch(() => {});
    [this.directory, this.checkout] = [directory, checkout];
    [this.#settings, this.#environment] = [settings, environment];
  }

  get #spawnOptions() {
    const env = {
      ...process.env,
      ...this.#environment,
      PATH: `${join(this.checkout, "bin")}:${process.env["PATH"]}`,
    };
    return { cwd: this.directory, env };
  }

  pathOf(...names: readonly string[]): string {
    return join(this.directory, "etcdx-cluster", ...names);
  }

  /** Runs a script in the cluster's directory, and returns its output. */
  async shell(script: string): Promise<string> {
    const options = { ...this.#spawnOptions, timeout: COMMAND_MS_MAX, signal: this.#crash.signal };
    return (await promisify(execFile)("bash", ["-ec", script], options)).stdout;
  }

  /** Runs a client command of `etcdx` as the user root. */
  admin(words: string): Promise<string> {
    return this.shell(`etcdx ${words} --client-config=${this.pathOf("admin/client.json")}`);
  }

  /** Runs `etcdx init`, and then the steps that it prints. */
  async init(words: string): Promise<void> {
    const printed = await this.shell(`etcdx init ${words}`);
    for (const step of printed.match(/(?:^ {4}.*\n)+/gm) ?? []) {
      const started = [...step.matchAll(/server --config-file=\S+\/(\w+)\/etcdx\.yml/g)];
      for (const [, name = ""] of started) await this.start(name);
      if (started.length === 0) await this.shell(step);
    }
  }

  async start(name: string, changes: Readonly<Record<string, string>> = {}): Promise<void> {
    const path = this.pathOf(name, "etcdx.yml");
    const metricsUrl = this.members.get(name)?.metricsUrl ?? `http://127.0.0.1:${await freePort()}`;
    const settings = { ...this.#settings, "listen-metrics-urls": metricsUrl, ...changes };
    const lines = readFileSync(path, "utf8").trimEnd().split("\n");
    const kept = lines.filter((line) => !((line.split(":")[0] ?? "") in settings));
    const added = Object.entries(settings).map(([key, value]) => `${key}: ${value}`);
    writeFileSync(path, `${[...kept, ...added].join("\n")}\n`);
    const log = openSync(this.pathOf(`${name}.log`), "a");
    const words = ["server", `--config-file=${path}`];
    const stdio = ["ignore", log, log] as const;
    const child = spawn("etcdx", words, { ...this.#spawnOptions, stdio: [...stdio] });
    closeSync(log);
    child.once("exit", (code, signal) => {
      if (!child.killed) this.#crash.abort(new Error(`${name} has exited with ${signal ?? code}`));
    });
    this.members.set(name, { name, process: child, metricsUrl });
  }

  async stop(name: string, signal: NodeJS.Signals): Promise<void> {
    const child = this.members.get(name)?.process;
    if (child?.kill(signal))
      await once(child, "exit", { signal: AbortSignal.timeout(WAIT_MS_MAX) });
  }

  async restart(name: string, signal: NodeJS.Signals): Promise<void> {
    await this.stop(name, signal);
    await this.start(name);
    await this.healthy();
  }

  healthy(): Promise<void> {
    return until("all members are healthy", () => this.admin("ctl endpoint health").then(Boolean));
  }

  /** NaN if the member does not have the metric. */
  async metric({ metricsUrl }: Member, name: string): Promise<number> {
    return metricIn(await metricsText(metricsUrl, 10_000), name);
  }

  async leader(): Promise<string> {
    let leader = "";
    await until("an election", async () => {
      for (const member of this.members.values()) {
        if ((await this.metric(member, "etcd_server_is_leader")) === 1) leader = member.name;
      }
      return leader !== "";
    });
    return leader;
  }

  /** A client with the certificate of a directory, such as `admin`. */
  client(directory: string, endpoints: readonly string[]): Etcd {
    const read = (file: string) => readFileSync(this.pathOf(directory, file));
    const [certificate, key] = [read("client.pem"), read("client.key")];
    return new Etcd([...endpoints], {
      tls: { authorities: read("client-ca.pem"), certificate, key },
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const name of this.members.keys()) await this.stop(name, "SIGKILL");
  }
}
