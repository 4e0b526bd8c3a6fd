// SPDX-License-Identifier: Apache-2.0
//
// Follows the servers' processes, so that a test can check the quorum without a limit on time.

import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { readinessProblem } from "../../src/statefulset/probes.ts";

const SCAN_GAP_MS = 500;

const programOf = (pid = ""): string => readFileSync(`/proc/${pid}/comm`, "utf8").trim();

/** The host names of a namespace's servers, by process ID. */
export function servers(namespace: string): Map<string, string> {
  const flag = new RegExp(`--advertise-client-urls=\\w+://([\\w.-]+\\.${namespace}\\.svc):`);
  const found = readdirSync("/proc").flatMap((pid) => {
    try {
      const host = flag.exec(readFileSync(`/proc/${pid}/cmdline`, "utf8"))?.[1];
      if (host === undefined) return [];
      // The shell in a pod of 0.4.0 has the same flags, and so has a child of the server until it has started.
      const parent = /^PPid:\t(\d+)$/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
      const isServer = programOf(pid) !== "sh" && /^(sh$|containerd-shim)/.test(programOf(parent));
      return isServer ? [[pid, host] as const] : [];
    } catch {
      return [];
    }
  });
  return new Map(found);
}

/** Counts the servers that have been ready, and whose process still runs. */
export class ServerWatch {
  /** The lowest count so far. */
  fewest = Number.POSITIVE_INFINITY;
  /** The pods whose ready servers have stopped, in that order. */
  readonly stopped: string[] = [];
  readonly #namespace: string;
  readonly #ready = new Map<string, string>();
  #ended: Promise<void> | undefined;
  #isStopped = false;

  constructor(namespace: string) {
    this.#namespace = namespace;
  }

  async start(): Promise<void> {
    await this.#scan();
    this.#ended = (async () => {
      for (; !this.#isStopped; await delay(SCAN_GAP_MS)) await this.#scan();
    })();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#ended;
  }

  async #scan(): Promise<void> {
    const running = servers(this.#namespace);
    for (const [pid, host] of this.#ready) {
      if (running.has(pid)) continue;
      this.#ready.delete(pid);
      this.stopped.push(host.replace(/\..*/, ""));
    }
    const probes = [...running].map(async ([pid, host]) => {
      if (this.#ready.has(pid) || (await readinessProblem(`http://${host}:2381`))) return;
      this.#ready.set(pid, host);
    });
    await Promise.all(probes);
    this.fewest = Math.min(this.fewest, this.#ready.size);
  }
}
