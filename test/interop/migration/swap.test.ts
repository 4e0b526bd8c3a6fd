// SPDX-License-Identifier: Apache-2.0
// @module-tag store
//
// Replaces a running cluster of genuine etcd in place with ours, member by member, and returns it
// through exports, while clients write.

import { expect, test } from "vitest";
import { TestCluster } from "../../support/harness/cluster.ts";
import { ClusterLoad } from "../../support/harness/cluster-load.ts";
import {
  asShipped,
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { giveBack, problemsOf, replaceInPlace, writeSome } from "../member-swap.ts";

const etcdx = etcdxCommand();
const etcd = genuineCommand();

const LANES = 8;
/** Puts between two steps, so that each member has to catch up. */
const PUTS_BETWEEN = 500;

test("a live cluster is swapped for ours and back without losing a write", {
  timeout: 240_000,
}, async () => {
  const genuine = etcd as ServerCommand;
  const cluster = await TestCluster.start([genuine, genuine, genuine], tempDir());
  const load = new ClusterLoad(cluster.endpoints, LANES);
  for (const at of [0, 1, 2]) {
    await writeSome(cluster, load, PUTS_BETWEEN);
    await replaceInPlace(cluster, at, at === 1 ? etcdx : asShipped(etcdx));
  }
  await writeSome(cluster, load, PUTS_BETWEEN);
  for (const at of [0, 1, 2]) {
    await giveBack(cluster, at, genuine);
    await writeSome(cluster, load, PUTS_BETWEEN);
  }
  expect(await problemsOf(cluster, await load.stop())).toEqual([]);
  await cluster.dispose();
});
