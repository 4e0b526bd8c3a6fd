// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test, vi } from "vitest";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { Client, MEMBER_SEARCH_MS, RpcError } from "../../client/index.ts";
import { Calls } from "./calls.ts";

const { code, message } = rpcErrors.notSupportedForLearner;

test("a call that a learner rejects is repeated while the client searches for a voter", async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  const calls = new Calls(new Client({ endpoints: ["service:1"] }), 60_000);
  const rejectedOnce = (afterMs: number) =>
    vi
      .fn(async () => "served")
      .mockImplementationOnce(async () => {
        vi.advanceTimersByTime(afterMs);
        throw new RpcError(code, message);
      });
  expect(await calls.run({}, rejectedOnce(0))).toBe("served");
  await expect(calls.run({}, rejectedOnce(MEMBER_SEARCH_MS))).rejects.toThrow("learner");
});
