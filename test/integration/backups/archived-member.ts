// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { expect, onTestFinished, vi } from "vitest";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { Etcd } from "../../../src/library/client.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runCtl, runOwn } from "../commands/run-ctl.ts";
import { startMember } from "../flags/started-member.ts";

export const PATIENCE = { timeout: 60_000, interval: 20 };

export const snapshot = (...words: readonly string[]) =>
  runOwn(utilProgram, ["snapshot", ...words]);

export async function connected(...flags: readonly string[]) {
  const member = await startMember(...flags);
  const etcd = new Etcd(member.clientUrl);
  onTestFinished(() => etcd.close());
  const ctl = (...words: readonly string[]) =>
    runCtl([...words, `--endpoints=${member.clientUrl}`]);
  const values = async (prefix: string, ...more: readonly string[]) =>
    (await ctl("get", "--prefix", prefix, ...more)).stdout
      .replace(/(.*)\n(.*)\n/g, "$1=$2 ")
      .trim();
  return { ...member, etcd, ctl, values };
}

/** A member that has saved its first backup, and archives every 100 ms. */
export async function archivedMember(...flags: readonly string[]) {
  const directory = join(tempDir(), "backups");
  const archiving = [`--backup-dir=${directory}`, "--archive", "--archive-interval=100ms"];
  const member = await connected(...archiving, ...flags);
  const listed = async () => JSON.parse((await snapshot("list", directory, "-w", "json")).stdout);
  await vi.waitFor(async () => expect(await listed()).not.toEqual([]), PATIENCE);
  /** Waits until the archive has this revision. */
  const archived = (revision: number): Promise<void> =>
    vi.waitFor(async () => {
      const [newest] = await listed();
      expect(newest.recoverableTo?.revision ?? newest.revision).toBeGreaterThanOrEqual(revision);
    }, PATIENCE);
  return { ...member, directory, archiving, archived };
}

/** Restores, and starts a member on the result. */
export async function restored(...words: readonly string[]) {
  const dataDir = join(tempDir(), "restored");
  const { code, stderr } = await snapshot("restore", ...words, "--data-dir", dataDir);
  expect(code, stderr).toBe(0);
  return connected(`--data-dir=${dataDir}`);
}

/** A time after all writes so far, and before all later ones. A member's own times have a `stepMs` of 1,000. */
export async function timeBetweenWrites(stepMs = 1): Promise<string> {
  const time = new Date(Math.ceil((Date.now() + 1) / stepMs) * stepMs);
  await vi.waitFor(() => expect(Date.now()).toBeGreaterThan(+time + 1), PATIENCE);
  return time.toISOString();
}
