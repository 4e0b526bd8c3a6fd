// SPDX-License-Identifier: Apache-2.0
//
// Restores, reads and undoes to a target, and compares the result with the recorded history.

import { join } from "node:path";
import { expect } from "vitest";
import { READABLE, restore, restoredKeys } from "../../stress/chaos/restores.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import type { Archiver } from "./archiver.ts";
import { type History, PREFIX } from "./history.ts";

/** A result has all writes up to this long before its time, as the manual says. */
export const PRECISION_MS = 3000;
/** The name of a backup has whole seconds, and its state is from shortly after that time. */
const BACKUP_MS = 3000;

export type Target = number | Date | "latest";

/** A line of `snapshot list`. */
interface Listed {
  readonly saved: string;
  readonly revision: number;
  readonly recoverableTo: { readonly revision: number; readonly time: string } | null;
}

export const textOf = (target: Target): string =>
  target instanceof Date ? target.toISOString() : `${target}`;

export class Targets {
  readonly counts = { exact: 0, incomplete: 0, rejected: 0 };
  readonly #archiver: Archiver;
  readonly #history: History;
  readonly #scratch = join(tempDir(), "restored");
  #listed: readonly Listed[] = [];

  constructor(archiver: Archiver, history: History) {
    this.#archiver = archiver;
    this.#history = history;
  }

  /** Reads what `snapshot list` calls restorable. */
  async list(): Promise<void> {
    const { stdout } = await runEtcdx([
      "util",
      "snapshot",
      "list",
      this.#archiver.backups,
      "-w",
      "json",
    ]);
    this.#listed = JSON.parse(stdout);
  }

  isListed(target: Target): boolean {
    return this.#listed.some(({ saved, revision, recoverableTo: end }) =>
      target instanceof Date
        ? end !== null &&
          Date.parse(saved) + BACKUP_MS <= +target &&
          +target <= Date.parse(end.time)
        : target === "latest" || (revision <= target && target <= (end?.revision ?? revision)),
    );
  }

  /** Runs a restore. Its keys must be those of the revision that it has reached. */
  async replay(target: Target): Promise<{ stderr: string; revision: number | undefined }> {
    const flags = [`--from=${this.#archiver.backups}`, `--to=${textOf(target)}`, ...READABLE];
    const { isDone, stderr } = await restore(this.#scratch, ...flags);
    if (!isDone) return { stderr, revision: undefined };
    const { revision, lines } = await restoredKeys(this.#scratch);
    const pairs = lines
      .map((line) => line.split(" ").slice(2))
      .filter(([key]) => key?.startsWith(PREFIX));
    expect.soft(Object.fromEntries(pairs), stderr).toEqual(this.#history.keysAt(revision));
    await this.#archiver.states?.compare(this.#scratch, revision);
    return { stderr, revision };
  }

  async restore(target: Target): Promise<void> {
    const { stderr, revision } = await this.replay(target);
    if (revision !== undefined) return this.#judge(target, revision, stderr);
    this.#rejected(target, stderr);
  }

  /** Reads the keys of a target with `dump`, and then with `get` or `ls`. */
  async read(target: number | Date, command: "get" | "ls"): Promise<void> {
    const at = typeof target === "number" ? `--rev=${target}` : `--at=${textOf(target)}`;
    const words = [PREFIX, `--from=${this.#archiver.backups}`, at];
    const { status, stdout, stderr } = await runEtcdx(["ctl", "dump", ...words]);
    if (status !== 0) return this.#rejected(target, stderr);
    const revision = Number(/dumped at revision (\d+)/.exec(stderr)?.[1]);
    const pairs = Object.entries(this.#history.keysAt(revision)).sort(([a], [b]) =>
      a < b ? -1 : 1,
    );
    expect
      .soft(stdout)
      .toBe(pairs.map(([key, value]) => `${JSON.stringify({ key, value })}\n`).join(""));
    const other = await runEtcdx([
      "ctl",
      command,
      ...words,
      ...(command === "get" ? ["--prefix"] : []),
    ]);
    const lines = command === "get" ? pairs.flat() : pairs.map(([key]) => key);
    expect.soft(other.stdout).toBe(lines.map((line) => `${line}\n`).join(""));
    this.#judge(target, revision, stderr);
  }

  async undo(target: number | Date, flag: "--deleted" | "--until=latest"): Promise<void> {
    const { backups, cluster } = this.#archiver;
    const before = await this.#history.currentKeys();
    const { status, stdout, stderr } = await runEtcdx([
      ...["ctl", "undo", "--prefix", PREFIX, `--to=${textOf(target)}`, flag, `--from=${backups}`],
      ...["--yes", `--endpoints=${cluster.endpoints[0]}`, "--command-timeout=30s"],
    ]);
    const after = await this.#history.currentKeys();
    if (status !== 0) {
      expect.soft(after, stderr).toEqual(before);
      // To revert changes, it must know all of them.
      const unknown =
        flag !== "--deleted" && /changes in revisions (\d+) to \d+ are unknown/.exec(stderr);
      return this.#rejected(unknown ? Number(unknown[1]) : target, stderr);
    }
    const revision = Number(/changes after revision (\d+)/.exec(stdout)?.[1]);
    const kept = flag === "--deleted" ? before : {};
    expect.soft(after, stdout).toEqual({ ...this.#history.keysAt(revision), ...kept });
    this.#judge(target, revision, stderr);
  }

  /** Whether a message says, and rightly, that a time can mean several revisions. */
  isUncertain(target: Target, stderr: string): boolean {
    const [, lowest, latest] = /between revision (\d+) and revision (\d+)/.exec(stderr) ?? [];
    if (!(target instanceof Date) || lowest === undefined) return false;
    const history = this.#history;
    expect.soft(+lowest, stderr).toBeLessThanOrEqual(history.revisionBy("sentMs", +target));
    expect
      .soft(Number(latest), stderr)
      .toBeGreaterThanOrEqual(history.revisionBy("acknowledgedMs", +target - PRECISION_MS));
    // A member cannot tell whether the silence next to its fault was the cluster's.
    return this.#archiver.faults.some(
      ([from, to]) =>
        history.revisionBy("acknowledgedMs", from - PRECISION_MS) <= +lowest &&
        +lowest <= history.revisionBy("sentMs", to + PRECISION_MS),
    );
  }

  #rejected(target: Target, stderr: string): void {
    this.counts.rejected++;
    if (this.isUncertain(target, stderr)) return;
    expect
      .soft(stderr)
      .toMatch(
        /the nearest recoverable point|ends at revision \d+|are unknown|may have later writes/,
      );
    expect.soft(this.isListed(target), `${textOf(target)} is listed: ${stderr}`).toBe(false);
  }

  /** Exit code 0 vouches for the result, whatever was printed. */
  #judge(target: Target, revision: number, stderr: string): void {
    const history = this.#history;
    const about = `--to ${textOf(target)} gave revision ${revision}: ${stderr}`;
    this.counts.exact++;
    if (!(target instanceof Date)) {
      expect.soft(revision, about).toBe(target === "latest" ? history.revision : target);
      return;
    }
    const lowest = history.revisionBy("acknowledgedMs", +target - PRECISION_MS);
    expect.soft(revision, about).toBeGreaterThanOrEqual(lowest);
    expect.soft(revision, about).toBeLessThanOrEqual(history.revisionBy("sentMs", +target));
  }
}
