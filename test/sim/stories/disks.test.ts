// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { copyDisks, flipBit, replaceDisks, tearEnd } from "../disk-content.ts";
import { Cluster, pairs, story, valueAt } from "../story.ts";

test.each([1, 3])(
  "nothing is acknowledged before it is on the disks of a majority of %i",
  (members) =>
    story(members, async (cluster) => {
      const leader = await cluster.leader();
      for (const machine of cluster.machines) {
        if (members === 1 || machine !== leader) machine.stallMs = 1000;
      }
      // So many that no loop waits for their sync.
      const puts = [1, 2, 3].map(() => cluster.write(leader, "a", "1"));
      await cluster.run(900);
      expect([puts[0]?.outcome, valueAt(leader, "a")]).toEqual([undefined, null]);
      await cluster.run(2000);
      expect([puts[0]?.outcome?.kind, valueAt(leader, "a")]).toEqual(["put", "1"]);
    }),
);

test("a member whose log is damaged does not start, and the others go on", () =>
  story(3, async (cluster) => {
    await cluster.puts(pairs(10));
    const damaged = await cluster.follower();
    cluster.stop(damaged);
    flipBit(damaged, 400);
    cluster.start(damaged);
    expect(damaged.isGone).toBe(true);
    await cluster.put("a", "1");
  }));

test("the end of a log is not cut off if the store already has what stood there", () =>
  story(3, async (cluster) => {
    const torn = await cluster.follower();
    await cluster.puts(pairs(10));
    // By then the store is on the disk.
    await cluster.run(3000);
    cluster.stop(torn);
    tearEnd(torn);
    cluster.start(torn);
    expect(torn.isGone).toBe(true);
  }));

test("a member that comes back with an older disk ends, and takes no part in elections", () =>
  story(3, async (cluster) => {
    const restored = await cluster.follower();
    cluster.stop(restored);
    const older = copyDisks(restored);
    cluster.start(restored);
    await cluster.puts(pairs(10));
    await cluster.until(() => valueAt(restored, "many9") === "1", "it has them, and says so");
    cluster.stop(restored);
    replaceDisks(restored, older);
    cluster.start(restored);
    await cluster.until(() => restored.isGone, "the member ends");
    await cluster.put("a", "1");
  }));

test.each([
  { operation: "write", code: "ENOSPC" },
  { operation: "datasync", code: "EIO" },
] as const)("a leader whose disk fails ends ($operation: $code), and another one leads", (fault) =>
  story(3, async (cluster) => {
    await cluster.put("a", "1");
    const leader = await cluster.leader();
    leader.disk.fail({ ...fault, after: 0, pathEnd: ".wal" });
    const lost = cluster.write(leader, "a", "lost");
    await cluster.until(() => !leader.isUp, "the leader ends");
    expect(lost.outcome).not.toMatchObject({ kind: "put" });
    await cluster.put("a", "2");
  }),
);

test("a crash within a commit of the key index loses no key", () =>
  story(
    1,
    async (cluster) => {
      const alone = await cluster.leader();
      const indexes = () => cluster.until(() => alone.isIndexing, "a commit of the index begins");
      await cluster.puts(pairs(20));
      await indexes();
      await cluster.until(() => !alone.isIndexing, "it ends");
      await cluster.puts(pairs(20, "2"));
      await indexes();
      cluster.stop(alone);
      cluster.start(alone);
      const behind = "the index of the keys was behind its rows at a start";
      expect(cluster.world.coverage.counts.get(behind)).toBe(1);
    },
    { indexOperations: 4 },
  ));

test("a member that loses power at any step of its first start begins with the next one", async () => {
  for (let steps = 0; steps < 20; steps++) {
    const cluster = new Cluster(1);
    for (const alone of cluster.machines) alone.crashIn = { steps, kind: "power", downMs: 10 };
    cluster.start();
    await cluster.run(100);
    for (const alone of cluster.machines) alone.crashIn = undefined;
    await cluster.put("a", "1");
    await cluster.end();
  }
});
