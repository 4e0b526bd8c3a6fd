// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { Server } from "node:http";
import { afterEach, expect, test, vi } from "vitest";
import { ClusterService, KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import { silentLogger } from "../../../src/base/contracts/logger.ts";
import { Ports } from "../../../src/server/assembly/ports.ts";
import { loadServerConfig } from "../../../src/server/config/index.ts";
import { ClusterVersionMonitor } from "../../../src/server/jobs/cluster-version.ts";
import { ReplicaLoop } from "../../../src/server/replica/loop.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { type StartedMember, startMember } from "./started-member.ts";

afterEach(() => vi.restoreAllMocks());

test("--raft-read-timeout and --raft-write-timeout: silence between members", async () => {
  const setTimeout = vi.spyOn(Server.prototype, "setTimeout");
  await startMember("--raft-write-timeout=7s");
  expect(setTimeout.mock.calls).toContainEqual([7000]);
  const urls = ["listen-client-urls", "advertise-client-urls", "listen-peer-urls"];
  const flags = [...urls.map((name) => `--${name}=http://127.0.0.1:0`), "--raft-read-timeout=8s"];
  const loaded = loadServerConfig(flags, {}, () => "");
  if (loaded.kind !== "run") throw new Error(loaded.stderr);
  const ports = await Ports.open(loaded.config, silentLogger);
  expect(ports.client.readTimeoutMs).toBe(8000);
  expect(ports.client.dialTimeoutMs).toBe(2000);
  await ports.close();
});

test("--initial-election-tick-advance hastens the first election", async () => {
  const advance = vi.spyOn(ReplicaLoop.prototype, "advanceElectionTicks");
  await startMember("--initial-election-tick-advance=false");
  await startMember("--heartbeat-interval=200", "--election-timeout=2400");
  await vi.waitFor(() => expect(advance).toHaveBeenCalled(), 60_000);
  expect(advance.mock.calls).toEqual([[10]]);
});

test("--downgrade-check-time: how often a leader looks whether a downgrade is finished", async () => {
  const look = vi.spyOn(ClusterVersionMonitor.prototype, "checkDowngrade");
  await startMember("--downgrade-check-time=0s");
  expect(look).not.toHaveBeenCalled();
  await startMember("--downgrade-check-time=20ms");
  await vi.waitFor(() => expect(look.mock.calls.length).toBeGreaterThan(2), 60_000);
});

test("--pre-vote asks for votes before a term begins", async () => {
  const asked = async (flag: string): Promise<boolean> => {
    const { lines } = await startMember(flag);
    return lines.some(({ message }) => message.includes("became pre-candidate"));
  };
  expect([await asked("--pre-vote=false"), await asked("--pre-vote=true")]).toEqual([false, true]);
});

test("--repeat-lost-writes learns that the caller of a put, a grant or a lock has left", async () => {
  const { client } = await startMember(`--audit-log=${tempDir()}/audit.log`);
  const { ID: lease } = await client.unary(LeaseService.leaseGrant, { TTL: 60 });
  const key = Buffer.from("k");
  const propose = vi.spyOn(ReplicaLoop.prototype, "propose").mockImplementation(() => {});
  const calls = [
    (signal: AbortSignal) => client.unary(KVService.put, { key }, { signal }),
    (signal: AbortSignal) => client.unary(LeaseService.leaseGrant, { TTL: 60 }, { signal }),
    (signal: AbortSignal) => client.unary(LockService.lock, { name: key, lease }, { signal }),
  ];
  for (const call of calls) {
    propose.mockClear();
    const leaving = new AbortController();
    const failed = expect(call(leaving.signal)).rejects.toThrow(/cancelled/i);
    const proposed = () =>
      propose.mock.calls.find(([{ request }]) => /put|grant|txn/i.test(request.kind));
    await expect.poll(proposed).not.toBeUndefined();
    const waiter = proposed()?.[1];
    const hasLeft = (): boolean => waiter?.isGone === true || waiter?.isUnwanted === true;
    expect(hasLeft()).toBe(false);
    leaving.abort();
    await failed;
    await expect.poll(hasLeft).toBe(true);
    waiter?.unserved("dropped");
  }
});

test("--initial-cluster-state=existing wants others that know the cluster", async () => {
  const joining = startMember("--initial-cluster-state=existing", "--rejoin=false");
  await expect(joining).rejects.toThrow("cannot fetch cluster info from peer urls");
});

/** Adds another voter, which never starts, to the member's cluster. */
function addVoter({ client }: StartedMember, port: number, options = {}): Promise<unknown> {
  const peerURLs = [`http://127.0.0.1:${port}`];
  return client.unary(ClusterService.memberAdd, { peerURLs }, options);
}

test("--add-as-learner: a new voter that never starts costs no majority", async () => {
  for (const [flag, isLearner] of [
    ["--add-as-learner", true],
    ["--add-as-learner=false", false],
  ] as const) {
    const member = await startMember(flag);
    expect(await addVoter(member, 1)).toMatchObject({ member: { isLearner: false } });
    const put = member.client.unary(
      KVService.put,
      { key: Buffer.from("a") },
      { deadlineMs: isLearner ? 30_000 : 300 },
    );
    expect(
      await put.then(
        () => true,
        () => false,
      ),
    ).toBe(isLearner);
  }
});

test("--strict-reconfig-check refuses a voter that could cost the majority", async () => {
  for (const [isStrict, refusal] of [
    [true, "re-configuration failed due to not enough started members"],
    [false, "DEADLINE_EXCEEDED"],
  ] as const) {
    const strict = `--strict-reconfig-check=${isStrict}`;
    const member = await startMember(strict, "--add-as-learner=false");
    await addVoter(member, 1);
    await expect(addVoter(member, 2, isStrict ? {} : { deadlineMs: 1000 })).rejects.toThrow(
      refusal,
    );
  }
});

test("--force-new-cluster goes on without the others", async () => {
  const member = await startMember("--name=m1");
  await addVoter(member, 1);
  await member.stop();
  const alone = await startMember(
    "--name=m1",
    `--data-dir=${member.dataDir}`,
    "--force-new-cluster",
  );
  const { members } = await alone.client.unary(ClusterService.memberList, {});
  expect(members.map(({ name }) => name)).toEqual(["m1"]);
});
