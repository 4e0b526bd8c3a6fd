// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { Etcd } from "../../../src/library/client.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { asShipped, etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runCtl } from "../commands/run-ctl.ts";
import { snapshot } from "./archived-member.ts";

export const PATIENT = ["--command-timeout=30s", "--dial-timeout=30s"];

/** Three members with the shipped settings, each with its own archive and audit log. */
export async function archivedCluster(...flags: readonly string[]) {
  const parent = tempDir();
  const backups = (at: number): string => join(parent, `backups${at}`);
  const auditLog = (at: number): string => join(parent, `audit${at}.log`);
  const command = asShipped(etcdxCommand());
  const cluster = await TestCluster.start([command, command, command], parent, {
    // Retention must not delete a test's target.
    args: ["--archive", "--archive-interval=100ms", "--backup-keep=1000", ...flags],
    argsOf: (at) => [`--backup-dir=${backups(at)}`, `--audit-log=${auditLog(at)}`],
  });
  onTestFinished(() => cluster.dispose());
  const clients = cluster.endpoints.map((endpoint) => new Etcd(endpoint, { timeoutMs: 30_000 }));
  onTestFinished(() => {
    for (const client of clients) client.close();
  });
  const etcd = (at: number): Etcd => clients[at] ?? expect.unreachable();
  return {
    cluster,
    backups,
    auditLog,
    etcd,
    /** Runs a command until it succeeds, as a user does during an election; returns its output. */
    repeated: (endpoints: readonly string[], line: string): Promise<string> =>
      cluster.until(line, async () => {
        const { code, stdout, stderr } = await runCtl([
          ...line.split(" "),
          `--endpoints=${endpoints}`,
        ]);
        if (code !== 0) throw new Error(stderr);
        return stdout;
      }),
    /** Waits until the member's oldest backup reaches this revision, so without a gap. */
    archived: (at: number, revision: number): Promise<unknown> =>
      cluster.until(`revision ${revision} in archive ${at}`, async () => {
        const { stdout } = await snapshot("list", backups(at), "-w", "json");
        const oldest = JSON.parse(stdout).at(-1);
        return (oldest.recoverableTo ?? oldest).revision >= revision || undefined;
      }),
    /** The member stays connected, and responds to nothing. */
    signal: (at: number, signal: "SIGSTOP" | "SIGCONT"): void => {
      const { pid } = cluster.member(at).process ?? expect.unreachable();
      process.kill(pid, signal);
    },
    /** The positions of the leader and the followers. */
    roles: async (): Promise<[number, number, number]> => {
      const leader = await cluster.leader();
      return [leader, (leader + 1) % 3, (leader + 2) % 3];
    },
  };
}
