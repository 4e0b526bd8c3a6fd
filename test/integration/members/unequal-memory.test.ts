// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// Every member applies a delete, so the member with the least memory limits it.

import { expect, onTestFinished, test } from "vitest";
import { KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

/** A member with 256 MiB allows 72 MiB for one entry. The delete of these keys needs 81 MiB. */
const KEYS = Array.from({ length: 1200 }, (_, at) => `big/${at}/`.padEnd(10_000, "k"));

test("a member rejects a delete or a lease that exceeds a peer's limit, until that is raised", async () => {
  const limits = ["2GiB", "2GiB", "256MiB"];
  const cluster = await TestCluster.start(Array(3).fill(etcdxCommand()), tempDir(), {
    argsOf: (at) => [`--memory-limit=${limits[at]}`],
  });
  onTestFinished(() => cluster.dispose());
  const putAll = (lease = 0n) =>
    cluster.ask(0, async (client) => {
      for (let at = 0; at < KEYS.length; at += 100) {
        const success = KEYS.slice(at, at + 100).map((key) => ({ requestPut: { key, lease } }));
        await client.unary(KVService.txn, { success });
      }
    });
  const deleteAll = () =>
    cluster.ask(0, (client) =>
      client.unary(KVService.deleteRange, { key: "big/", rangeEnd: "big0" }),
    );
  const limit = `72 MiB on member ${(await cluster.id(2)).toString(16)}`;
  await cluster.lead(0);
  await putAll();
  await expect(deleteAll()).rejects.toThrow(`the limit is ${limit}`);
  const { ID } = await cluster.ask(0, (client) =>
    client.unary(LeaseService.leaseGrant, { TTL: 3600 }),
  );
  await expect(putAll(ID)).rejects.toThrow(`its revoke would exceed the memory limit of ${limit}`);

  await cluster.kill(2, "SIGTERM");
  await expect(deleteAll()).rejects.toThrow(`the limit is ${limit}`);
  limits[2] = "2GiB";
  await cluster.run(2);
  expect(Number((await deleteAll()).deleted)).toBe(KEYS.length);
});
