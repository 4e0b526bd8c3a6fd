// SPDX-License-Identifier: Apache-2.0
//
// Events between members, and changes of their configuration.

import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { TLSSocket } from "node:tls";
import {
  ClusterService,
  KVService,
  MaintenanceService,
} from "../../../../src/api/gen/etcdserverpb.ts";
import type { ClusterMember } from "../../../support/harness/cluster.ts";
import { freePort } from "../../../support/harness/free-port.ts";
import { shippedFlags } from "../../../support/harness/shipped-flags.ts";
import { dial } from "./connections.ts";
import type { Repeater, Stage } from "./stage.ts";

/** More than twice the entries that members keep for slow followers. */
const WRITES_PER_SNAPSHOT = 25;
const HEARTBEAT_MS = 100;
const ATTEMPT_GAP_MS = 4000;

/** A linearizable read, which needs the member's connections to the leader. */
const read = (stage: Stage, at: number) =>
  stage.client(at).unary(KVService.range, { key: Buffer.from("key") });

export async function election(stage: Stage): Promise<Repeater> {
  const cluster = await stage.start(3);
  const ids = await Promise.all([0, 1, 2].map((at) => cluster.id(at)));
  return {
    once: async () => {
      // On a busy machine, the pause of a sample can also cause an election.
      const before = await read(stage, 0);
      const from = ids.indexOf((await stage.client().unary(MaintenanceService.status, {})).leader);
      const to = (from + 1) % 3;
      await stage.client(from).unary(MaintenanceService.moveLeader, { targetID: ids[to] ?? 0n });
      const after = await stage.client(to).unary(MaintenanceService.status, {});
      assert.equal(after.leader, ids[to]);
      assert(after.raftTerm > (before.header?.raftTerm ?? Infinity));
    },
  };
}

/** A sender keeps its Raft log for the next 30 s, so two members take turns, and not every partition causes a snapshot. */
export async function raftSnapshot(stage: Stage): Promise<Repeater> {
  const cluster = await stage.start(3, { isGated: true });
  const partition = async (): Promise<void> => {
    await cluster.cutOff(2);
    await Promise.all(Array.from({ length: WRITES_PER_SNAPSHOT }, () => stage.put()));
    const revision = await stage.compact();
    cluster.rejoin();
    await stage.until("catch-up", async () => (await read(stage, 2)).header?.revision === revision);
  };
  const received = async () =>
    (await stage.metric("etcd_network_snapshot_receive_success", 2)) || 0;
  return {
    once: async (serial) => {
      await cluster.lead(serial % 2);
      const before = await received();
      // The deadline of the round ends this loop.
      for (await partition(); (await received()) === before; await partition())
        await delay(ATTEMPT_GAP_MS);
    },
  };
}

/** Waits until the members have closed their links to a removed member, which they do a second later. */
function parted(stage: Stage, id: bigint): Promise<void> {
  const line = new RegExp(`stopped remote peer.*${id.toString(16)}`);
  return stage.until("closed link", () =>
    stage.cluster.processes.every(({ log }) => line.test(log)),
  );
}

/** A new member joins, receives the data, is promoted, and is removed. */
export async function membership(stage: Stage): Promise<Repeater> {
  const cluster = await stage.start(2, { args: ["--strict-reconfig-check=false"] });
  return {
    once: async () => {
      const at = await cluster.add(stage.command, { isLearner: true });
      const ID = await cluster.id(at);
      await cluster.until("start", () => cluster.status(at));
      await cluster.until("promotion", () =>
        stage.client().unary(ClusterService.memberPromote, { ID }),
      );
      await cluster.remove(at, 0);
      assert.equal((await cluster.memberNames(0)).length, 2);
      await parted(stage, ID);
    },
  };
}

/** A learner is added, never starts, and is removed. */
export async function abortedJoin(stage: Stage): Promise<Repeater> {
  await stage.start(1);
  const client = stage.client();
  let ID = 0n;
  return {
    once: async () => {
      // The same URL within a second would get the ID of the removed member.
      const request = { peerURLs: [`http://127.0.0.1:${await freePort()}`], isLearner: true };
      ID = (await client.unary(ClusterService.memberAdd, request)).member?.ID ?? 0n;
      await assert.rejects(
        client.unary(ClusterService.memberPromote, { ID }),
        /in sync with leader/,
      );
      assert.equal((await client.unary(ClusterService.memberRemove, { ID })).members.length, 1);
    },
    settle: () => parted(stage, ID),
  };
}

export async function reconnect(stage: Stage): Promise<Repeater> {
  const cluster = await stage.start(2, { isGated: true, security: (await stage.certify()).files });
  return {
    once: async () => {
      await stage.logged("established TCP streaming connection", () => {
        for (const { gate } of cluster.members) gate?.shut();
        cluster.rejoin();
      });
      await read(stage, 1);
    },
  };
}

/** A repetition is a heartbeat that the leader fails to send. Both members also redial meanwhile. */
export async function peerDown(stage: Stage): Promise<Repeater> {
  const cluster = await stage.start(3);
  await cluster.kill(2);
  const failuresAt = async (at: number) =>
    (await stage.metric("etcd_network_peer_sent_failures_total", at)) || 0;
  let failures = 0;
  return {
    once: async () => {
      const before = failures;
      // The pause of a sample can make the other member the leader.
      await stage.until("failed heartbeat", async () => {
        await delay(HEARTBEAT_MS);
        failures = (await failuresAt(0)) + (await failuresAt(1));
        return failures > before;
      });
    },
  };
}

export async function reload(stage: Stage): Promise<Repeater> {
  const file = join(stage.directory, "etcdx.yml");
  const write = ({ name, dataDir, ports, peerUrl }: ClusterMember, ...more: string[]): void => {
    const flags = [
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--initial-cluster=${name}=${peerUrl}`,
      ...["listen", "advertise"].map(
        (it) => `--${it}-client-urls=http://127.0.0.1:${ports.client}`,
      ),
      ...["listen", "initial-advertise"].map((it) => `--${it}-peer-urls=${peerUrl}`),
      ...shippedFlags(dataDir),
      // In a file, these durations would have to be nanoseconds.
      ...stage.flags.filter((flag) => !flag.startsWith("--warning-")),
      ...more,
    ];
    const lines = new Map(
      flags.map((flag) => [flag.split("=")[0], flag.slice(2).replace("=", ": ")]),
    );
    writeFileSync(file, [...lines.values()].join("\n"));
  };
  const prepare = async ([first]: readonly ClusterMember[]) => first && write(first);
  const member = (await stage.start(1, { args: [`--config-file=${file}`], prepare })).member(0);
  const pid = member.process?.pid;
  assert(pid !== undefined);
  const hangUp = () => process.kill(pid, "SIGHUP");
  return {
    once: async (serial) => {
      write(member, "--max-txn-ops=many");
      await stage.logged("the configuration file is invalid", hangUp);
      write(member, `--max-txn-ops=${1000 + serial}`, `--auto-compaction-retention=${serial}h`);
      await stage.logged(`-> ${1000 + serial}`, hangUp);
    },
  };
}

export async function certificate(stage: Stage): Promise<Repeater> {
  const { authority, files, tls } = await stage.certify();
  await stage.start(1, { security: files });
  return {
    once: async () => {
      const { serialNumber } = await authority.issue("member");
      await stage.until("new certificate", async () => {
        const socket = dial({ ...stage.address(), tls }) as TLSSocket;
        await once(socket, "secureConnect");
        const served = socket.getPeerCertificate().serialNumber;
        socket.destroy();
        return BigInt(`0x${served}`) === BigInt(`0x${serialNumber}`);
      });
    },
  };
}
