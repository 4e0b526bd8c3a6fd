// SPDX-License-Identifier: Apache-2.0
// @module-tag operations
//
// Faults of an observer under load. The cluster must fare as in the run without an observer.

import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { ClusterService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { PeerGate } from "../../../src/library/embed/peer-gate.ts";
import type { ClusterOptions } from "../../support/harness/cluster.ts";
import { ClusterLoad, fill, missingKeys } from "../../support/harness/cluster-load.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { etcdxCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { mayMount } from "../../support/harness/small-disk.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { mountDisk } from "../monitoring/monitored-cluster.ts";
import { ObservedCluster, POLL, RELEASES } from "./observed-cluster.ts";

/** A leader keeps so many entries, so that an observer which was away needs a Raft snapshot. */
const ENTRIES = 100;
const canMount = orLeftOut(mayMount, "small disks need root and loop devices");

function create(voter: ServerCommand, options: ClusterOptions = {}) {
  const prefix = voter.name === "etcd 3.5" ? "--experimental-" : "--";
  const args = [
    `--snapshot-count=${ENTRIES}`,
    `${prefix}snapshot-catchup-entries=${ENTRIES}`,
    `${prefix}corrupt-check-time=2s`,
  ];
  return ObservedCluster.create([voter, voter, voter], { ...options, args });
}

/** Runs `fault` under load. It can wait with `writes` until the leader has compacted its log. */
async function expectUnharmed(
  { cluster }: ObservedCluster,
  fault: (writes: () => Promise<void>) => Promise<unknown>,
) {
  const terms = () =>
    Promise.all(cluster.processes.map(async (_, at) => (await cluster.status(at)).raftTerm));
  const before = await terms();
  const load = new ClusterLoad(
    cluster.processes.map(({ endpoint }) => endpoint),
    3,
    { pauseMs: 30, prefix: `${performance.now()}` },
  );
  const writes = () => expect.poll(() => load.puts, POLL).toBeGreaterThan(load.puts + 3 * ENTRIES);
  await fault(writes)
    .then(writes)
    .finally(() => load.stop());
  const result = await load.stop();
  const { alarms } = await cluster.ask(0, (client) => client.unary(MaintenanceService.alarm, {}));
  expect({ failures: [...result.failures], alarms, terms: await terms() }).toEqual({
    failures: [],
    alarms: [],
    terms: before,
  });
  expect(await missingKeys(cluster.endpoints[0] ?? "", result)).toEqual([]);
}

async function atLeader({ cluster }: ObservedCluster, name: string): Promise<number> {
  const endpoint = cluster.endpoints[await cluster.leader()];
  return (await readMetric(endpoint, `etcd_network_snapshot_send_${name}`)) || 0;
}

describe.each([...RELEASES, etcdxCommand()])("$name", (voter) => {
  test("without an observer, then with one that is killed, paused and partitioned", async () => {
    const observed = await create(voter, { isGated: true });
    const { cluster } = observed;
    await expectUnharmed(observed, (writes) => writes());
    const ports = [
      `--listen-client-urls=http://${observed.endpoint}`,
      "--",
      `--listen-peer-urls=${observed.peerUrl}`,
    ];
    const gate = await PeerGate.open(Number(new URL(observed.peerUrl).port));
    observed.peerUrl = `http://127.0.0.1:${gate.port}`;
    await expectUnharmed(observed, async (writes) => {
      await observed.start(...ports);
      for (let kills = 0; kills < 4; kills++) {
        await observed.stop("SIGKILL");
        await observed.start(...ports);
      }
      await observed.restorable();
      observed.signal("SIGSTOP");
      await writes();
      await writes();
      observed.signal("SIGCONT");
      await observed.restorable();
      const [{ ID } = { ID: 0n }] = await observed.learners();
      gate.shut();
      for (const member of cluster.members) member.gate?.refuse(ID);
      await observed.metric("problem", { kind: "unreachable" }).toBe(1);
      await observed.metric("lag_seconds").toBeGreaterThan(5);
      gate.reopen();
      cluster.rejoin();
      await observed.metric("lag_seconds").toBeLessThan(1);
    }).finally(() => gate.close());
  });

  test("an observer whose data differs, is corrupt, and is lost; then one that is promoted", async () => {
    const check = `--${voter.name === "etcd 3.5" ? "experimental-" : ""}corrupt-check-time=2s`;
    const observed = await ObservedCluster.create([voter, voter, voter], { args: [check] });
    const { cluster } = observed;
    await expectUnharmed(observed, async () => {
      await observed.start("--", "--quota-backend-bytes=1000");
      await observed.metric("problem", { kind: "quota" }).toBe(1);
      await observed.alter();
      await observed.compact();
      await observed.metric("problem", { kind: "different" }).toBe(1);

      await observed.stop();
      const store = join(observed.dataDir, "member/snap/store.lmdb/data.mdb");
      writeFileSync(store, readFileSync(store).fill(0xff, 16_384));
      observed.begin("--", "--rejoin");
      await observed.logged(" is corrupt");
      await observed.stop("SIGKILL");

      rmSync(join(observed.dataDir, "member"), { recursive: true });
      expect((await runEtcdx(observed.words())).stderr).toContain(
        "first run this command with --leave",
      );
      await runEtcdx(observed.words("--leave"));
      await observed.start();
      const [{ ID } = { ID: 0n }] = await observed.learners();
      await cluster.until("a promotion", () =>
        cluster.ask(0, (client) => client.unary(ClusterService.memberPromote, { ID })),
      );
      await observed.logged("restart it as etcdx server without --observer");
    });
    await cluster.lead(2);
    await cluster.kill(2);
    await cluster.leader();
    await expectUnharmed(observed, (writes) => writes());
  });

  test.runIf(canMount)(
    "an observer whose disk freezes during a snapshot, and then is full",
    async () => {
      const disk = await mountDisk();
      const observed = await create(voter);
      observed.dataDir = join(disk.path, "observer");
      await observed.cluster.ask(0, (client) => fill(client, 4000, 10_000));
      await expectUnharmed(observed, async (writes) => {
        await writes();
        observed.begin();
        await observed.logged("receiving database snapshot");
        disk.freeze();
        try {
          await writes();
          // The leader holds a read transaction until it has sent the last byte, or the connection is closed.
          if (voter.name !== "etcdx")
            await expect.poll(() => openReads(observed), POLL).toBeLessThanOrEqual(1);
        } finally {
          disk.thaw();
        }
        await observed.restorable();
        await disk.fill();
        await observed.cluster.ask(0, (client) => fill(client, 1000, 10_000));
        expect(await observed.exitCode()).toBe(1);
      });
    },
  );

  test.runIf(canMount)(
    "an observer without space for a snapshot is not sent one in a loop",
    async () => {
      const disk = await mountDisk();
      const observed = await create(voter);
      observed.dataDir = join(disk.path, "observer");
      await observed.start();
      await observed.restorable();
      await observed.stop();
      await observed.cluster.ask(0, (client) => fill(client, 4000, 10_000));
      await expectUnharmed(observed, async (writes) => {
        await writes();
        // etcd's file arrives whole, and then its conversion fails. etcdx's snapshot needs no such file.
        await disk.fill((voter.name === "etcdx" ? 30 : 70) * 2 ** 20);
        await observed.start();
        await observed.logged('"pause":"1m');
        const failures = await atLeader(observed, "failures");
        for (let kills = 0; kills < 3; kills++) {
          await observed.stop("SIGKILL");
          await observed.start();
          await writes();
          expect(observed.log).not.toContain("receiving database snapshot");
        }
        // A heartbeat response that was on its way can cause one more attempt, which is rejected unread.
        expect(failures).toBeLessThanOrEqual(4);
      });
    },
  );

  test.each(["restored", "rolled back", "forced"])(
    "the observer of a cluster that is %s stops",
    async (how) => {
      const observed = await ObservedCluster.create([voter], { hasDefaultTimeouts: true });
      const { cluster } = observed;
      const { name, dataDir, peerUrl } = cluster.member(0);
      await observed.start();
      await observed.restorable();
      const [copy, file] = [`${dataDir}.copy`, join(tempDir(), "s.db")];
      await runEtcdx(["ctl", `--endpoints=${cluster.endpoints}`, "snapshot", "save", file]);
      // Each start raises the term.
      for (let starts = 0; starts < 3; starts++) {
        await cluster.kill(0, "SIGTERM");
        if (starts === 0 && how !== "restored") cpSync(dataDir, copy, { recursive: true });
        await cluster.run(0);
      }
      const revision = await observed.put("lost", "1");
      await observed.restorable();
      await cluster.kill(0);
      rmSync(dataDir, { recursive: true });
      // Without a revision bump, the IDs stay the same, as with etcdutl.
      const restore = `util snapshot restore ${file} --format=go --bump-revision=0 --data-dir=${copy} --name=${name} --initial-cluster=${name}=${peerUrl} --initial-advertise-peer-urls=${peerUrl}`;
      if (how === "restored") await runEtcdx(restore.split(" "));
      renameSync(copy, dataDir);
      await cluster.begin(0, how === "forced" ? ["--force-new-cluster"] : []);
      await cluster.until("a write", () => observed.put("new", "1"));
      await expectUnharmed(observed, () => observed.exitCode());
      expect(observed.log).toMatch(
        /no voter lists this observer|does not continue|permanently removed/,
      );

      const timelines = async () => {
        const list = await runEtcdx(["util", "snapshot", "list", observed.backups, "-w", "json"]);
        return new Set(list.stdout.match(/(?<="timeline": ?")[^"]+/g));
      };
      const [old] = await timelines();
      await runEtcdx(observed.words("--leave"));
      rmSync(join(observed.dataDir, "member"), { recursive: true });
      await observed.start();
      await observed.restorable();
      expect((await timelines()).size).toBe(2);
      const replay = `util snapshot restore --from ${observed.backups} --timeline ${old} --to latest --data-dir ${tempDir()}/d`;
      expect((await runEtcdx(replay.split(" "))).stderr).toContain(`to revision ${revision} (`);
    },
  );
});

async function openReads({ cluster }: ObservedCluster): Promise<number> {
  const endpoint = cluster.endpoints[await cluster.leader()];
  return readMetric(endpoint, "etcd_mvcc_db_open_read_transactions");
}
