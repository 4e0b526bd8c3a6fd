// SPDX-License-Identifier: Apache-2.0
// The life of a large store. The order keeps at most two copies of it on the disk.

import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { ClusterService, KVService, MaintenanceService } from "../../src/api/gen/etcdserverpb.ts";
import { JOINING } from "../../test/support/harness/cluster.ts";
import { readMetric } from "../../test/support/harness/metrics.ts";
import { startGoLoad } from "../cluster/go-load.ts";
import { isEtcdx } from "../servers.ts";
import { type LargeStore, STEP_CALL } from "./store.ts";

/** The load compacts once in this time. */
const STEADY = { full: { nodes: 1000, ms: 20_000 }, smoke: { nodes: 10, ms: 1000 } };
/** Both servers keep so many entries for a follower. A snapshot would be a third copy of the store. */
const MISSED_PUTS = { full: 2000, smoke: 100 };

export interface Step {
  readonly name: string;
  readonly text: string;
  /** It runs even if `--only` does not name it, since later steps need it. */
  readonly isRequired?: boolean;
  run(store: LargeStore): Promise<unknown>;
}

const modeOf = ({ context }: LargeStore) => (context.options.isSmoke ? "smoke" : "full");

async function crash(store: LargeStore): Promise<void> {
  await store.cluster.kill(0);
  await store.measure("restart after a crash", () => store.restart());
  await store.measure("count", () => store.order({ name: "count" }));
  await store.measure("second count", () => store.order({ name: "count" }));
  await store.measure("paged list", () => store.order({ name: "list", every: 1 }));
}

async function steady(store: LargeStore): Promise<void> {
  const { nodes, ms } = STEADY[modeOf(store)];
  await using cleanup = new AsyncDisposableStack();
  const load = await startGoLoad([`-nodes=${nodes}`, `-endpoints=${store.url()}`], cleanup);
  await store.measure("steady load and compactions", async () => {
    await load.request("start");
    await delay(ms);
    // This fails if the load has ended with an error.
    await load.request("take");
    await load.kill();
    const request = { revision: await store.revision(), physical: true };
    await store.cluster.ask(0, (client) => client.unary(KVService.compact, request, STEP_CALL));
  });
  // A compacted revision has no hash.
  await store.order({ name: "write", puts: 1 });
}

async function scrub(store: LargeStore): Promise<void> {
  if (!isEtcdx(store.context.command)) return;
  const metric = (name: string) => readMetric(store.url(), name);
  await store.restart("--scrub-interval=1s");
  await store.measure("scrub", () =>
    store.until("the end of the scrub", async () => {
      await delay(500);
      return (await metric("etcdx_last_scrub_seconds")) > 0;
    }),
  );
  if ((await metric("etcdx_store_corrupt")) !== 0) throw new Error("the scrub found corruption");
  await store.restart();
}

/** Starts the second member, and waits until it has applied what the first has now. */
async function catchUp(store: LargeStore): Promise<void> {
  const { cluster } = store;
  const { raftAppliedIndex } = await cluster.status(0);
  await store.begin(1, JOINING);
  await store.until(
    "the second member has caught up",
    async () => (await cluster.status(1)).raftAppliedIndex >= raftAppliedIndex,
  );
}

/** The second member is a learner, so that the first has a quorum without it. */
async function secondMember(store: LargeStore): Promise<void> {
  const { cluster } = store;
  await cluster.announce(store.context.command, { isLearner: true });
  await store.measure("new member", () => catchUp(store));
  await cluster.kill(1);
  await store.order({ name: "write", puts: MISSED_PUTS[modeOf(store)] });
  await store.measure("follower that was away", () => catchUp(store));
  // A learner computes no hash.
  const request = { ID: await cluster.id(1) };
  await store.until("the promotion", () =>
    cluster.ask(0, (client) => client.unary(ClusterService.memberPromote, request)),
  );
  await store.until("a read at the new member", () => store.revision(1));
  await store.verify(1);
  await cluster.ask(0, (client) => client.unary(ClusterService.memberRemove, request));
  await cluster.kill(1);
  for (const { dataDir } of cluster.members.splice(1)) rmSync(dataDir, { recursive: true });
  await store.until("a read without the second member", () => store.revision());
}

async function backupAndRestore(store: LargeStore): Promise<void> {
  const file = join(store.directory, "backup.db");
  const { name, peerUrl, dataDir } = store.cluster.member(0);
  await store.measure("backup", () =>
    store.runTool("ctl", "snapshot", "save", file, `--endpoints=${store.url()}`),
  );
  await store.cluster.kill(0);
  rmSync(dataDir, { recursive: true });
  const flags = [
    `--data-dir=${dataDir}`,
    `--name=${name}`,
    `--initial-cluster=${name}=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
  ];
  await store.measure("restore and start", async () => {
    await store.runTool("util", "snapshot", "restore", file, ...flags);
    await store.restart();
  });
  rmSync(file);
  await store.verify();
}

async function defragment(store: LargeStore): Promise<void> {
  await store.measure("defragmentation", () =>
    store.cluster.ask(0, (client) => client.unary(MaintenanceService.defragment, {}, STEP_CALL)),
  );
  await store.until("a read after the defragmentation", () => store.revision());
  await store.verify();
}

export const STEPS: readonly Step[] = [
  {
    name: "load",
    text: "All keys are written in random order.",
    isRequired: true,
    run: (store) => store.measure("load", () => store.order({ name: "load" })),
  },
  { name: "crash", text: "The member is killed; all keys are counted and listed.", run: crash },
  { name: "steady", text: "The load of 1,000 nodes runs, and two compactions.", run: steady },
  {
    name: "hash",
    text: "The store is hashed.",
    isRequired: true,
    run: (store) => store.measure("hash", () => store.hash()),
  },
  { name: "scrub", text: "etcdx scrubs its store as fast as it can.", run: scrub },
  { name: "member", text: "A member joins, is killed, and catches up.", run: secondMember },
  { name: "backup", text: "A backup is saved and restored.", run: backupAndRestore },
  { name: "defrag", text: "The store is defragmented.", run: defragment },
];
