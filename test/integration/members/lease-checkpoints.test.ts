// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// The remaining time of a long lease after a restart of its member, with the whole server. The
// test's clock jumps ahead, since etcd has no flag for the interval between checkpoints.

import { expect, onTestFinished, test } from "vitest";
import { LeaseService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import type { Clock } from "../../../src/base/contracts/clock.ts";
import { silentLogger } from "../../../src/base/contracts/logger.ts";
import { CHECKPOINT_INTERVAL_MS } from "../../../src/core/lease/checkpoint.ts";
import { threadCpuTimes } from "../../../src/platform/cpu-times.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { osRandom } from "../../../src/platform/os-random.ts";
import { systemClock } from "../../../src/platform/system-clock.ts";
import { systemTimers } from "../../../src/platform/system-timers.ts";
import { type RunningEtcd, startEtcd } from "../../../src/server/assembly/index.ts";
import { loadServerConfig, type ServerConfig } from "../../../src/server/config/index.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { freshDataDir } from "./members.ts";

const TTL_SECONDS = 1000;
const JUMP_MS = CHECKPOINT_INTERVAL_MS + 1000;
const LEFT_SECONDS = TTL_SECONDS - JUMP_MS / 1000;
const LEASE = { ID: 77n };

class JumpingClock implements Clock {
  aheadMs = 0;

  monotonicMs(): number {
    return systemClock.monotonicMs() + this.aheadMs;
  }

  unixMs(): number {
    return systemClock.unixMs() + this.aheadMs;
  }
}

async function configFor(dataDir: string, gates: string): Promise<ServerConfig> {
  const [client, peer] = [await freePort(), await freePort()];
  const flags = [
    `--data-dir=${dataDir}`,
    ...["listen", "advertise"].map((way) => `--${way}-client-urls=http://127.0.0.1:${client}`),
    `--listen-peer-urls=http://127.0.0.1:${peer}`,
    `--feature-gates=${gates}`,
  ];
  const loaded = loadServerConfig(flags, {}, () => "", { programName: "etcd" });
  if (loaded.kind !== "run") throw new Error(`the flags were refused: ${loaded.stderr}`);
  return loaded.config;
}

interface Running {
  readonly etcd: RunningEtcd;
  readonly client: GrpcClient;
  readonly clock: JumpingClock;
}

async function start(dataDir: string, gates: string): Promise<Running> {
  const clock = new JumpingClock();
  const config = await configFor(dataDir, gates);
  const outside = {
    disk: new NodeDisk(),
    clock,
    timers: systemTimers,
    cpuTimes: threadCpuTimes,
    random: osRandom,
  };
  const etcd = await startEtcd(config, silentLogger, outside);
  const client = new GrpcClient(new URL(etcd.clientUrls[0] ?? "").host);
  onTestFinished(async () => {
    client.close();
    await etcd.stop();
  });
  return { etcd, client, clock };
}

async function secondsLeft({ client }: Running): Promise<number> {
  return Number((await client.unary(LeaseService.leaseTimeToLive, LEASE)).TTL);
}

/** In small steps: a member takes a longer gap for time in which it was blocked. */
async function passTime(member: Running): Promise<void> {
  while ((await secondsLeft(member)) >= LEFT_SECONDS) member.clock.aheadMs += 250;
}

async function appliedIndex({ client }: Running): Promise<number> {
  return Number((await client.unary(MaintenanceService.status, {})).raftAppliedIndex);
}

/** Grants a lease, runs `leaves`, for instance to advance the clock, and restarts the member. */
async function afterTime(gates: string, leaves: (member: Running) => Promise<void>) {
  const dataDir = freshDataDir();
  const member = await start(dataDir, gates);
  await member.client.unary(LeaseService.leaseGrant, { ...LEASE, TTL: TTL_SECONDS });
  await leaves(member);
  member.client.close();
  await member.etcd.stop();
  return start(dataDir, gates);
}

test.each(["LeaseCheckpoint=true", "LeaseCheckpoint=true,LeaseCheckpointPersist=true"])(
  "with %s a restart goes on with what was left",
  async (gates) => {
    const again = await afterTime(gates, async (member) => {
      const before = await appliedIndex(member);
      await passTime(member);
      await expect.poll(() => appliedIndex(member)).toBeGreaterThan(before);
    });
    const left = await secondsLeft(again);
    expect(left).toBeLessThanOrEqual(LEFT_SECONDS + 1);
    expect(left).toBeGreaterThan(LEFT_SECONDS - 60);
  },
);

test("without it a restart gives a lease its whole time again", async () => {
  const again = await afterTime("", async (member) => {
    await passTime(member);
  });
  expect(await secondsLeft(again)).toBeGreaterThan(LEFT_SECONDS + 60);
});
