// SPDX-License-Identifier: Apache-2.0

import { execFileSync, spawn, spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { basename, delimiter, dirname, join } from "node:path";
import { expect } from "vitest";
import { freePort, freeSeries } from "../../support/harness/free-port.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { blocksOf, root } from "./pages.ts";

/** Ends a script whose `until` loop never succeeds. A busy machine needs ten times the usual minute. */
export const SCRIPT_MS_MAX = 10 * 60_000;
/** For scripts in which no command is meant to time out. */
export const LONG_TIMEOUTS = "export ETCDCTL_DIAL_TIMEOUT=30s ETCDCTL_COMMAND_TIMEOUT=30s";
/** The mount point of cgroup v2, alone or beside v1. */
const CGROUPS = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"].find((path) =>
  existsSync(`${path}/cgroup.controllers`),
);

const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8") : "");

export const NO_MACHINES =
  "the manual's machines need root, the package systemd, and a writable mount of cgroup v2";

export function canBoot(): boolean {
  const probe = ["--mount", "--pid", "--cgroup", "--fork", "test", "-w", CGROUPS ?? ""];
  return existsSync("/lib/systemd/systemd") && spawnSync("unshare", probe).status === 0;
}

/**
 * One script made of procedures of the manual. A block marked `sh on=n2` runs on that machine,
 * `on=each` on the first three, `on=member` on the one given, and others on the workstation. A `text`
 * block is expected output. Each machine has a loopback address, and runs systemd: see `machine.sh`.
 */
export class Runbook {
  readonly #directory = tempDir();
  readonly #network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}.`;
  readonly #ports: readonly number[];
  readonly #lines = [`. ${join(import.meta.dirname, "machine.sh")}`];
  readonly #expected: string[] = [];

  private constructor(ports: readonly number[]) {
    this.#ports = ports;
  }

  static async create(): Promise<Runbook> {
    // `etcdx init` puts the peer port right after the client port.
    const first = await freeSeries();
    return new Runbook([first, first + 1, await freePort()]);
  }

  /** Writes a file that the manual lists as a precondition. */
  write(machine: number, path: string, text: string): void {
    const file = join(this.#directory, `machines/n${machine}`, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, this.#localized(text));
  }

  /** Adds commands, for the workstation unless a machine is given. */
  add(text: string, machine?: number): void {
    const script = this.#localized(text);
    if (machine === undefined) this.#lines.push(script);
    else {
      const variables = `NAME=n${machine} IP=${this.#network}${machine}`;
      this.#lines.push(`on ${machine} '${variables}\n${script.replaceAll("'", "'\\''")}'`);
    }
  }

  /** Adds the blocks of a section; `range` selects some of them, as `slice` does, and `adapt` changes each. */
  follow(
    page: string,
    heading: string,
    member = 1,
    range: readonly number[] = [],
    adapt = (text: string) => text,
  ): void {
    for (const { mark, text: written } of blocksOf(page, heading).slice(...range)) {
      const text = adapt(written);
      const place = /^sh on=(\w+)$/.exec(mark)?.[1] ?? "workstation";
      if (mark === "text") this.#expected.push(this.#localized(text).trim());
      else if (place === "workstation") this.add(text);
      else if (place === "each") for (const machine of [1, 2, 3]) this.add(text, machine);
      else this.add(text, place === "member" ? member : Number(place.slice(1)));
    }
  }

  /** Returns what the script has printed. */
  async run(timeout = SCRIPT_MS_MAX): Promise<string> {
    const [cwd, MACHINES] = [this.#directory, join(this.#directory, "machines")];
    const [output, journals] = [join(MACHINES, "output"), join(MACHINES, "journals")];
    const CGROUP = `${CGROUPS}/${basename(cwd)}`;
    const PATH = [join(root, "bin"), process.env["PATH"]].join(delimiter);
    mkdirSync(MACHINES, { recursive: true });
    mkdirSync(CGROUP);
    const file = openSync(output, "a");
    const child = spawn("bash", ["-e", "-o", "pipefail", "-c", this.#lines.join("\n")], {
      cwd,
      env: { ...process.env, PATH, MACHINES, CGROUP, CHECKOUT: root },
      stdio: ["ignore", file, file],
      detached: true,
      timeout,
    });
    const [status] = await once(child, "exit");
    try {
      if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
    } catch {
      // No machine was left.
    }
    await expect.poll(() => textOf(`${CGROUP}/cgroup.events`)).toContain("populated 0");
    execFileSync("find", [CGROUP, "-type", "d", "-delete"]);
    const printed = textOf(output);
    expect(status, `${textOf(journals)}\n${printed.slice(-4000)}`).toBe(0);
    for (const text of this.#expected) expect(printed).toContain(text.replace(/….*/s, ""));
    return printed;
  }

  #localized(text: string): string {
    return text
      .replace(/:23(79|80|81)\b/g, (_, end) => `:${this.#ports[Number(end) - 79]}`)
      .replaceAll("10.0.0.", this.#network);
  }
}
