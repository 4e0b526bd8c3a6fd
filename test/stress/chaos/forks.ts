// SPDX-License-Identifier: Apache-2.0
//
// Events that end a timeline. They break the guarantees that the clients check, so they follow the run.

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Etcd } from "../../../src/library/client.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { BUCKET_URL, DESPITE_BACKUPS, uploadFlags } from "./bucket.ts";
import { PASSWORD } from "./members.ts";
import { READABLE, restore, restoredKeys } from "./restores.ts";
import { Violation } from "./violation.ts";

const KEY = "fork";
const WRITES_MAX = 20;
const UPLOAD_MS_MAX = 60_000;

/** A single member's run. Each has written its own values, so one key identifies the state. */
interface Life {
  readonly dataDir: string;
  readonly lastRevision: number;
  /** What `KEY` was at each revision that it wrote. */
  readonly values: ReadonlyMap<number, string>;
}

/**
 * Forces a new cluster from a stopped member, and then rolls back disks, restores, and rolls back
 * restores. After each event, a restore from the bucket must be exact, or be rejected.
 */
export class Forks {
  readonly #directory: string;
  readonly #random: SeededRandom;
  readonly #lives: Life[] = [];
  #copies = 0;
  #exact = 0;
  #rejected = 0;

  constructor(directory: string, random: SeededRandom) {
    this.#directory = directory;
    this.#random = random;
  }

  async run(memberDataDir: string, say: (line: string) => void): Promise<string> {
    let saved = "";
    let beforeRestore = "";
    const current = (): string => this.#lives.at(-1)?.dataDir ?? "";
    const events: Record<string, () => Promise<void>> = {
      "forced cluster": () => this.#live(this.#copy(memberDataDir), "--force-new-cluster"),
      restart: () => {
        saved = this.#copy(current());
        return this.#live(current());
      },
      "rolled back disk": () => this.#live(saved, DESPITE_BACKUPS),
      restore: async () => {
        beforeRestore = current();
        await this.#live(await this.#restored());
      },
      "rolled back restore": () => this.#live(beforeRestore),
      "second forced cluster": () => this.#live(this.#copy(memberDataDir), "--force-new-cluster"),
    };
    for (const [name, happen] of Object.entries(events)) {
      say(`         ${name}`);
      await happen();
      await this.#check();
    }
    return `after forks, ${this.#exact} restores were exact; ${this.#rejected} were rejected`;
  }

  #copy(dataDir: string): string {
    const copy = join(this.#directory, `fork${this.#copies++}`);
    execFileSync("cp", ["--archive", "--sparse=always", dataDir, copy]);
    return copy;
  }

  /** The backups are inside the data directory, and so are rolled back with it. */
  async #live(dataDir: string, ...flags: readonly string[]): Promise<void> {
    const args = [...uploadFlags(join(dataDir, "backups")), "--backup-interval=1h", ...flags];
    const server = await ServerProcess.start(etcdxCommand(), { dataDir, args });
    const etcd = new Etcd(server.endpoint, { user: "root", password: PASSWORD, timeoutMs: 60_000 });
    const values = new Map<number, string>();
    try {
      for (let count = 1 + this.#random.intBelow(WRITES_MAX); count > 0; count--) {
        const value = `${this.#lives.length}.${count}`;
        values.set(await etcd.put(KEY, value), value);
      }
      const life = { dataDir, values, lastRevision: Math.max(...values.keys()) };
      this.#lives.push(life);
      await this.#untilRestorable(life);
    } finally {
      etcd.close();
      await server.dispose();
    }
  }

  /** The timeline in the member's own file must lead to its last write. */
  async #untilRestorable({ dataDir, values, lastRevision }: Life): Promise<void> {
    let found = "";
    for (const endMs = performance.now() + UPLOAD_MS_MAX; performance.now() < endMs;) {
      const result = await this.#restore("--to=latest", `--timeline=${timelineOf(dataDir)}`);
      if (result.value === values.get(lastRevision)) return;
      found = result.value ?? result.stderr;
    }
    throw new Violation(`the last write of ${dataDir} was not restored: ${found}`);
  }

  async #restored(): Promise<string> {
    const dataDir = join(this.#directory, "restored-cluster");
    const timeline = `--timeline=${timelineOf(this.#lives.at(-1)?.dataDir ?? "")}`;
    const { isDone, stderr } = await restore(
      dataDir,
      `--from=${BUCKET_URL}`,
      "--to=latest",
      timeline,
    );
    if (!isDone) throw new Violation(stderr);
    return dataDir;
  }

  async #restore(...flags: readonly string[]) {
    const scratch = join(this.#directory, "restored");
    const result = await restore(scratch, `--from=${BUCKET_URL}`, ...READABLE, ...flags);
    const lines = result.isDone ? (await restoredKeys(scratch)).lines : [];
    const value = lines.map((line) => line.split(" ")).find(([, , key]) => key === KEY)?.[3];
    return { ...result, value };
  }

  /** Without `--timeline`, a target must mean the cluster that ran last, or only one state. */
  async #check(): Promise<void> {
    const { values, lastRevision } = this.#lives.at(-1) as Life;
    const revision = lastRevision - this.#random.intBelow(values.size);
    for (const target of ["latest", revision]) {
      const { isDone, value, offered, stderr } = await this.#restore(`--to=${target}`);
      const expected = values.get(target === "latest" ? lastRevision : revision);
      const isShared = this.#lives.some(
        (life) => (life.values.get(revision) ?? expected) !== expected,
      );
      // A write may precede the first backup of its timeline.
      const isTooEarly = target === revision && stderr.includes("no backup is that old");
      if (offered.length > 1 || isTooEarly) this.#rejected++;
      else if (isDone && value === expected && !(target === revision && isShared)) this.#exact++;
      else throw new Violation(`--to ${target} gave ${value} instead of ${expected}: ${stderr}`);
    }
  }
}

function timelineOf(dataDir: string): string {
  return readFileSync(join(dataDir, "member/history"), "utf8").trim();
}
