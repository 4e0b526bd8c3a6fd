// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { WatchResponse } from "../api/gen/etcdserverpb.ts";
import { completeResponses } from "./resuming-watch-call.ts";

test("fragments are passed on only when their last one has arrived", async () => {
  async function* broken(): AsyncGenerator<Uint8Array> {
    const parts = [
      [1n, 2, true],
      [2n, 9, false],
      [1n, 3, false],
      [1n, 4, true],
    ] as const;
    for (const [watchId, modRevision, fragment] of parts) {
      yield WatchResponse.encode({ watchId, fragment, events: [{ kv: { modRevision } }] });
    }
    throw new Error("connection reset");
  }
  const seen: unknown[] = [];
  const read = async (): Promise<void> => {
    for await (const { response } of completeResponses(broken()))
      seen.push(response.events[0]?.kv?.modRevision);
  };
  await expect(read()).rejects.toThrow("connection reset");
  expect(seen).toEqual([9, 2, 3]);
});
