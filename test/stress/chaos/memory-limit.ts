// SPDX-License-Identifier: Apache-2.0

import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

const STEP_BYTES = 4 * 1024 * 1024;
const EXIT_MS_MAX = 30_000;
const POLL_MS = 50;

/** Where the kernel has the limits, what they are called, and what stands for none. */
const hierarchies = [
  {
    root: "/sys/fs/cgroup/memory",
    limit: "memory.limit_in_bytes",
    none: "-1",
    own: /^total_rss (\d+)$/m,
  },
  { root: "/sys/fs/cgroup", limit: "memory.max", none: "max", own: /^anon (\d+)$/m },
] as const;

/**
 * A control group for one member. At its limit the kernel takes pages of files from the process, and
 * kills it when that is not enough. Needs root.
 */
export class MemoryLimit {
  readonly #path: string;
  readonly #kind: (typeof hierarchies)[number];

  /** @throws if this machine does not allow it */
  constructor(name: string) {
    const kind = hierarchies.find(({ root }) => existsSync(join(root, "cgroup.procs")));
    if (kind === undefined) throw new Error("there are no control groups");
    this.#kind = kind;
    this.#path = join(kind.root, name);
    mkdirSync(this.#path);
    if (!existsSync(join(this.#path, kind.limit))) {
      this.remove();
      throw new Error("control groups have no memory limits here");
    }
  }

  /** The same command, which runs within the limit from its first moment on. */
  within(words: readonly string[]): string[] {
    const script = `echo $$ > ${join(this.#path, "cgroup.procs")} && exec "$@"`;
    return ["/bin/sh", "-c", script, "sh", ...words];
  }

  /**
   * Leaves the process what it has now and `spare` bytes, files in memory included; more if the kernel
   * cannot take that much away.
   */
  tighten(spare: number): void {
    const [, own = "0"] = this.#kind.own.exec(this.#read("memory.stat")) ?? [];
    for (let bytes = Number(own) + Math.ceil(spare); ; bytes += STEP_BYTES) {
      try {
        return this.#limit(`${bytes}`);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "EBUSY") throw error;
      }
    }
  }

  loosen(): void {
    this.#limit(this.#kind.none);
  }

  #read(name: string): string {
    return readFileSync(join(this.#path, name), "utf8");
  }

  #limit(value: string): void {
    writeFileSync(join(this.#path, this.#kind.limit), value);
  }

  /** A member's child processes exit a moment after it. */
  async whenEmpty(): Promise<void> {
    for (let waitedMs = 0; this.#read("cgroup.procs") !== ""; waitedMs += POLL_MS) {
      if (waitedMs >= EXIT_MS_MAX) throw new Error(`processes are left in ${this.#path}`);
      await delay(POLL_MS);
    }
  }

  /** Once its processes have ended. */
  remove(): void {
    rmdirSync(this.#path);
  }
}
