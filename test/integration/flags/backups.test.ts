// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOwn } from "../commands/run-ctl.ts";
import { startMember } from "./started-member.ts";

const etcdx = etcdxCommand();
const etcd = genuineCommand();
const PATIENCE = { timeout: 60_000, interval: 100 };

test("--backup-dir, -interval, -keep and -command: regular backups, of which the right one is restored", async () => {
  const [directory, elsewhere] = [join(tempDir(), "backups"), join(tempDir(), "elsewhere")];
  mkdirSync(elsewhere);
  const { client } = await startMember(
    `--backup-dir=${directory}`,
    "--backup-interval=1s",
    "--backup-keep=2",
    // Unlike a copy, a link is never seen half written.
    `--backup-command=ln "$BACKUP" ${elsewhere}/`,
  );
  await client.unary(KVService.put, { key: Buffer.from("a"), value: Buffer.from("1") });
  await vi.waitFor(() => expect(readdirSync(elsewhere).length).toBeGreaterThan(3), PATIENCE);
  const carried = readdirSync(elsewhere).sort();
  const kept = readdirSync(directory).filter((name) => name.endsWith(".db"));
  expect(kept.length).toBeLessThanOrEqual(3);
  const restore = async (...words: readonly string[]): Promise<string> => {
    const target = join(tempDir(), "restored");
    const line = ["snapshot", "restore", "--from", elsewhere, ...words, "--data-dir", target];
    const { code, stderr } = await runOwn(utilProgram, line);
    expect(code, stderr).toBe(0);
    return /^(?:Snapshot|Backup) ([^\s,]+)/.exec(stderr)?.[1] ?? "";
  };
  const [first = "", second = ""] = carried;
  const secondsLater = second.replace(/^etcd-(.*T\d\d)(\d\d)(\d\d)Z.db$/, "$1:$2:$3Z");
  expect(await restore("--at", secondsLater)).toBe(join(elsewhere, second));
  expect((await restore()) > join(elsewhere, second)).toBe(true);
  const tooEarly = ["snapshot", "restore", "--from", elsewhere, "--at", "2020-01-01"];
  expect((await runOwn(utilProgram, tooEarly)).stderr).toContain(`the first is ${first}`);
});

test.runIf(orLeftOut(etcd !== undefined, "no genuine etcd here"))(
  "of a cluster, one member of ours that does not lead makes the backups",
  async () => {
    const folder = tempDir();
    const places = ["n1", "n2", "n3"].map((name) => join(folder, `${name}-backups`));
    const commands = [etcd, etcdx, etcdx] as readonly ServerCommand[];
    const cluster = await TestCluster.start(commands, folder, {
      argsOf: (at) => (at === 0 ? [] : [`--backup-dir=${places[at]}`, "--backup-interval=1s"]),
    });
    try {
      await cluster.lead(1);
      const count = (at: number): number =>
        readdirSync(places[at] ?? "").filter((name) => name.endsWith(".db")).length;
      // Each directory is created in the background.
      await vi.waitFor(() => [count(1), count(2)], PATIENCE);
      const before = count(1);
      await vi.waitFor(() => expect(count(2)).toBeGreaterThan(2), PATIENCE);
      expect(count(1) - before).toBeLessThanOrEqual(1);
    } finally {
      await cluster.dispose();
    }
  },
);
