// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { runOwn } from "../../integration/commands/run-ctl.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { etcdxCommand, genuineCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

test.each([genuineCommand() ?? []].flat())(
  "--compare-hashes: a member with a value that $name has damaged serves no keys, and keeps them until the operator agrees",
  async (etcd) => {
    const args = [
      "--compact-hash-check-time=500ms",
      "--snapshot-count=2",
      "--snapshot-catchup-entries=1",
    ];
    const cluster = await TestCluster.start([etcd, etcd, etcd], tempDir(), { args });
    onTestFinished(() => cluster.dispose());
    const key = "balance";
    const valueAt = async (at: number) =>
      Buffer.from(
        (await cluster.ask(at, (client) => client.unary(KVService.range, { key }))).kvs[0]?.value ??
          [],
      ).toString();
    await cluster.ask(2, (client) => client.unary(KVService.put, { key, value: "VALUE-1000" }));
    await cluster.kill(2, "SIGTERM");
    const damaged = Object.assign(cluster.member(2), { command: etcdxCommand() });
    const database = join(damaged.dataDir, "member/snap/db");
    writeFileSync(
      database,
      readFileSync(database, "latin1").replaceAll("VALUE-1000", "VALUE-9000"),
      "latin1",
    );
    await cluster.begin(2, [
      `--backup-dir=${tempDir()}`,
      "--backup-interval=5s",
      "--log-level=info",
    ]);
    await damaged.process?.logged("ready to serve client requests");
    expect(await valueAt(2).catch(String)).toContain("cannot read the data");
    expect(damaged.process?.log).toContain(`etcdx util rejoin --data-dir ${damaged.dataDir}`);

    // The quorum needs its vote while another member is down.
    await cluster.kill(1);
    const put = () => cluster.ask(0, (client) => client.unary(KVService.put, { key: "other" }));
    await cluster.until("quorum", put);
    const health = async () => (await fetch(`http://${cluster.endpoints[2]}/health`)).text();
    await expect.poll(health).toContain("differ from those of a majority");
    const logged = (text: RegExp) =>
      cluster.until(text.source, async () => damaged.process?.log.match(text)?.[0]);
    expect(await logged(/(made|failed to make) a backup.*/)).toContain(
      "differ from those of a majority",
    );

    // As the leader of a member that needs a snapshot, it would give its keys a majority.
    for (let count = 0; count < 6; count++) await put();
    await cluster.kill(0);
    await cluster.begin(1);
    expect(await logged(/(sent|failed to send) database snapshot.*/)).toContain(
      "differ from those of a majority",
    );
    // A new process, since the failed transfer of the leadership delays its next one.
    await Promise.all([cluster.kill(1), cluster.kill(2)]);
    await Promise.all([cluster.begin(0), cluster.begin(2)]);
    await cluster.until("an intact leader", async () => {
      const status = await cluster.ask(0, (client) => client.unary(MaintenanceService.status, {}));
      return status.leader === status.header?.memberId || undefined;
    });
    await cluster.run(1);
    expect(await valueAt(1)).toBe("VALUE-1000");
    const rejoin = (at: number) =>
      runOwn(utilProgram, ["rejoin", `--data-dir=${cluster.member(at).dataDir}`]);
    expect(existsSync(join(damaged.dataDir, "member/previous"))).toBe(false);
    expect(await rejoin(1)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("no majority"),
    });
    expect((await rejoin(2)).code).toBe(0);
    await cluster.until("exit", async () => damaged.process?.hasExited || undefined);

    await cluster.run(2);
    expect(await valueAt(2)).toBe("VALUE-1000");
    expect(
      (await cluster.ask(0, (client) => client.unary(MaintenanceService.alarm, {}))).alarms,
    ).toEqual([]);
  },
);
