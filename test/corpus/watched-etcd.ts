// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { request } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../support/harness/free-port.ts";
import type { RecordedWrite } from "./recording.ts";

const WAIT_MS_MAX = 120_000;
const PROBE_GAP_MS = 200;

interface GatewayEvent {
  readonly type?: "DELETE";
  readonly kv: { key: string; value?: string; mod_revision: string; lease?: string };
}

export async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const endMs = Date.now() + WAIT_MS_MAX;
  while (!(await holds().catch(() => false))) {
    if (Date.now() > endMs) throw new Error(`timed out while waiting for ${what}`);
    await sleep(PROBE_GAP_MS);
  }
}

/** Stops a process when the scope ends. */
export function stopping(child: ChildProcess, signal: NodeJS.Signals): AsyncDisposable {
  const exited = once(child, "exit");
  return {
    [Symbol.asyncDispose]: async () => {
      child.kill(signal);
      await exited;
    },
  };
}

/** Upstream etcd from the path, with a watch that collects all its writes. */
export class WatchedEtcd {
  readonly url: string;
  readonly writes: RecordedWrite[] = [];

  private constructor(url: string) {
    this.url = url;
  }

  static async start(directory: string, stack: AsyncDisposableStack): Promise<WatchedEtcd> {
    const etcd = new WatchedEtcd(`http://127.0.0.1:${await freePort()}`);
    const words = [
      `--data-dir=${join(directory, "etcd")}`,
      `--listen-client-urls=${etcd.url}`,
      `--advertise-client-urls=${etcd.url}`,
      `--listen-peer-urls=http://127.0.0.1:${await freePort()}`,
      "--unsafe-no-fsync",
    ];
    stack.use(stopping(spawn("etcd", words, { stdio: "ignore" }), "SIGKILL"));
    await until("etcd", async () => (await etcd.revision()) > 0);
    const watch = request(`${etcd.url}/v3/watch`, { method: "POST" }, (response) => {
      // The end of the recording resets the stream.
      createInterface({ input: response })
        .on("line", (line) => etcd.#add(JSON.parse(line).result?.events ?? []))
        .on("error", () => {});
    });
    const all = btoa("\0");
    watch.end(JSON.stringify({ create_request: { key: all, range_end: all, start_revision: 1 } }));
    stack.defer(() => void watch.destroy());
    return etcd;
  }

  /** Calls the KV service, and returns the revision of the response. */
  async call(method: string, body: object): Promise<number> {
    const options = { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`${this.url}/v3/kv/${method}`, options);
    return Number(((await response.json()) as { header: { revision: string } }).header.revision);
  }

  revision(): Promise<number> {
    return this.call("range", { key: btoa("-") });
  }

  #add(events: readonly GatewayEvent[]): void {
    for (const { type, kv } of events)
      this.writes.push({
        revision: Number(kv.mod_revision),
        unixMs: Date.now(),
        key: atob(kv.key),
        ...(type !== "DELETE" && { value: atob(kv.value ?? "") }),
        ...(kv.lease && { lease: kv.lease }),
      });
  }
}
