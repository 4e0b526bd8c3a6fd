// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { silentLogger } from "../../base/contracts/logger.ts";
import type { StoredHash } from "../../core/mvcc/index.ts";
import { OwnHashCheck } from "./own-hash-check.ts";

const stored = (hash: number): StoredHash => ({
  kind: "hash",
  hash,
  compactRevision: 5,
  hashRevision: 9,
  currentRevision: 9,
});

test.each([
  { peers: [1, 1], isOutvoted: false, requests: 1 },
  { peers: [1, 2], isOutvoted: false, requests: 1 },
  { peers: [2, 2], isOutvoted: true, requests: 1 },
  { peers: [2, 3], isOutvoted: false, requests: 1 },
  { peers: [2], isOutvoted: false, requests: 1 },
  { peers: [2, undefined], isOutvoted: false, requests: 3 },
  { peers: [2, 2, 2, undefined], isOutvoted: true, requests: 1 },
  { peers: [2, 2, undefined, undefined], isOutvoted: false, requests: 3 },
])(
  "a member with the hash 1 beside $peers is outvoted: $isOutvoted",
  async ({ peers, ...expected }) => {
    const seen = { isOutvoted: false, requests: 0 };
    const check = new OwnHashCheck({
      memberId: 1n,
      compactionHashes: () => [stored(1)],
      peerHashes: async () => {
        seen.requests++;
        return peers.map((hash, at) => ({
          id: BigInt(at + 2),
          hash: hash === undefined ? hash : stored(hash),
        }));
      },
      outvoted: () => {
        seen.isOutvoted = true;
      },
      logger: silentLogger,
    });
    for (let round = 0; round < 5; round++) await check.check();
    expect(seen).toEqual(expected);
  },
);
