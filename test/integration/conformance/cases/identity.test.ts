// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
// The IDs that a new member computes for itself and its cluster.

import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { withFreshStore } from "../subjects/store.ts";
import { describeCases } from "../subjects/subject.ts";

const urls = ["http://127.0.0.1:2", "http://127.0.0.1:3"];

interface Identity {
  readonly clusterId: bigint | undefined;
  readonly memberId: bigint | undefined;
}

async function bootstrapped(token: string): Promise<Identity> {
  let identity: Identity | undefined;
  const args = [
    // In reverse order, since the URLs are sorted first.
    `--initial-cluster=${urls.toReversed().map((url) => `m1=${url}`)}`,
    `--initial-advertise-peer-urls=${urls.toReversed()}`,
    `--initial-cluster-token=${token}`,
  ];
  await withFreshStore(
    async (store) => {
      const { header } = await store.range("a");
      identity = { clusterId: header?.clusterId, memberId: header?.memberId };
    },
    { args },
  );
  return identity ?? { clusterId: undefined, memberId: undefined };
}

describeCases("identity", () => {
  test("S-371 equal settings give equal IDs, and another token other ones", async () => {
    const [one, same, other] = await Promise.all(["t", "t", "u"].map(bootstrapped));
    expect(same).toEqual(one);
    expect(other?.clusterId).not.toBe(one?.clusterId);
    expect(other?.memberId).not.toBe(one?.memberId);
  });

  test("S-372 a member's ID is the hash of its peer URLs and the token", async () => {
    const digest = createHash("sha1")
      .update(`${urls.join("")}token`)
      .digest();
    expect((await bootstrapped("token")).memberId).toBe(digest.readBigUInt64BE());
  });
});
