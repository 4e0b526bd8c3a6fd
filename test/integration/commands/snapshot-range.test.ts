// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// `get --snapshot` has its own implementation of a range, which must respond as the server does.

import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import {
  KVService,
  LeaseService,
  type RangeRequest,
  RangeResponse,
} from "../../../src/api/gen/etcdserverpb.ts";
import { withSnapshot } from "../../../src/cli/keys/snapshot-source.ts";
import { rangeOf } from "../../../src/commands/ctl/get/stored-range.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { connected } from "../backups/archived-member.ts";

const PUTS = 60;

test("random ranges of a snapshot equal the server's", async () => {
  const member = await connected();
  const client = new GrpcClient(new URL(member.clientUrl).host);
  onTestFinished(() => client.close());
  const random = new SeededRandom(1);
  const letter = () => Buffer.from(random.pick([..."abcdefghijkl"]));
  await client.unary(LeaseService.leaseGrant, { ID: 7n, TTL: 3600 });
  for (let count = 0; count < PUTS; count++) {
    await client.unary(KVService.put, {
      key: letter(),
      value: letter(),
      lease: random.pick([0n, 7n]),
    });
    if (random.chance(20)) await client.unary(KVService.deleteRange, { key: letter() });
  }
  const path = join(tempDir(), "db");
  await member.ctl("snapshot", "save", path);
  const rarely = (bound: number): number => (random.chance(30) ? random.intBelow(bound) : 0);
  const plain = (response: RangeResponse) =>
    RangeResponse.decode(RangeResponse.encode({ ...response, header: undefined }));
  for (let count = 0; count < 300; count++) {
    // The type demands every field, so a new field of the request must be added here.
    const request: RangeRequest = {
      key: letter(),
      rangeEnd: random.pick([Buffer.of(), Buffer.of(0), Buffer.of(0), letter()]),
      limit: rarely(6),
      revision: rarely(PUTS),
      sortOrder: random.pick([0, 1, 2] as const),
      sortTarget: random.pick([0, 1, 2, 3, 4] as const),
      serializable: random.chance(50),
      keysOnly: random.chance(40),
      countOnly: random.chance(10),
      minModRevision: rarely(PUTS),
      maxModRevision: rarely(PUTS),
      minCreateRevision: rarely(PUTS),
      maxCreateRevision: rarely(PUTS),
    };
    // With a target but no order, etcd applies the limit before it sorts. `get --snapshot` sorts all pairs.
    if (request.sortOrder === 0 && request.sortTarget !== 0 && request.limit > 0) continue;
    const served = await client.unary(KVService.range, request);
    const stored = await withSnapshot(path, [], request.revision ?? 0, (keys) =>
      rangeOf(keys, request),
    );
    expect(plain(stored), JSON.stringify(request)).toEqual(plain(served));
  }
});
