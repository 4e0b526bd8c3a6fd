// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// A member receives its leader's state and continues to serve, with the same process, connections
// and watches.

import { afterEach, expect, test } from "vitest";
import {
  KVService,
  type WatchCreateRequest,
  type WatchResponse,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import type { Init } from "../../../src/api/message-codec.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { faultyServer } from "./members.ts";

const FOLLOWER = 1;
const PUTS = 60;
const PREFIX = Buffer.from("k");
/** The leader keeps so little of its log that a member that fell behind needs a snapshot. */
const SHORT_LOG = ["--snapshot-count=20", "--snapshot-catchup-entries=10"];

let cluster: TestCluster | undefined;

afterEach(async () => {
  await cluster?.dispose();
  cluster = undefined;
});

/** Records the events of one watch. */
class Watched {
  readonly revisions: number[] = [];
  isCreated = false;
  cancelled: WatchResponse | undefined;

  constructor(client: GrpcClient, request: Init<WatchCreateRequest>) {
    const stream = client.bidi(WatchService.watch);
    stream.on("data", (response: WatchResponse) => {
      this.revisions.push(...response.events.map(({ kv }) => kv?.modRevision ?? 0));
      if (response.created) this.isCreated = true;
      if (response.canceled) this.cancelled = response;
    });
    stream.on("error", () => {});
    stream.write({ createRequest: { key: PREFIX, rangeEnd: Buffer.from("l"), ...request } });
  }
}

const received = async (endpoint: string) =>
  (await readMetric(endpoint, "etcd_network_snapshot_receive_success")) || 0;

test("a member that receives the leader's state goes on serving", async () => {
  const ours = etcdxCommand();
  const members = await TestCluster.start([ours, ours, ours], tempDir(), {
    args: SHORT_LOG,
    isGated: true,
  });
  cluster = members;
  await members.lead(0);
  const endpoint = members.endpoints[FOLLOWER] ?? "";
  const client = new GrpcClient(endpoint);
  const put = (count: number): Promise<unknown> =>
    members.ask(0, async (leader) => {
      for (let at = 0; at < count; at++) {
        await leader.unary(KVService.put, { key: Buffer.from(`k${at}`), value: PREFIX });
      }
    });
  const behind = async (meanwhile: () => Promise<unknown>): Promise<void> => {
    const before = await received(endpoint);
    await members.cutOff(FOLLOWER);
    await meanwhile();
    members.rejoin();
    await members.until("state", async () => (await received(endpoint)) > before || undefined);
    await members.sameHash();
  };

  const live = new Watched(client, {});
  await members.until("watch", async () => live.isCreated || undefined);
  await put(1);
  const first = await members.until("event", async () => live.revisions[0]);
  await behind(() => put(PUTS));
  await members.until("events", async () => live.revisions.length > PUTS || undefined);
  expect(live.revisions).toEqual(Array.from({ length: PUTS + 1 }, (_, at) => first + at));
  expect(live.cancelled).toBeUndefined();

  // A leader that has sent its state keeps its log for a while, so use another one.
  await members.lead(2);
  const compacted = first + PUTS + PUTS / 2;
  await behind(async () => {
    await put(PUTS);
    await members.ask(0, (leader) =>
      leader.unary(KVService.compact, { revision: compacted, physical: false }),
    );
  });
  const end = await members.until("cancellation", async () => live.cancelled);
  expect(end.compactRevision).toBe(compacted);
  // Still the same connection and process.
  const { kvs } = await client.unary(KVService.range, { key: Buffer.from("k0") });
  expect(kvs).toHaveLength(1);
  client.close();
});

test("a member without room for the leader's state says so in its own log", async () => {
  const ours = etcdxCommand();
  cluster = await TestCluster.start([ours], tempDir(), { args: SHORT_LOG });
  await cluster.ask(0, async (leader) => {
    for (let at = 0; at < PUTS; at++) {
      await leader.unary(KVService.put, { key: PREFIX, value: PREFIX });
    }
  });
  const fullDisk = faultyServer("write:store.receiving:0:ENOSPC");
  const joined = await cluster.add(fullDisk, { isLearner: true });
  const { process } = cluster.member(joined);
  const text = await cluster.until("error", async () =>
    process?.log.split("\n").find((line) => line.includes("failed to save incoming database")),
  );
  expect(text).toContain("ENOSPC");
});
