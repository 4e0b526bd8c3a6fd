// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { publishAttributes } from "./publish.ts";
import type { Refusal, ReplicaHandle } from "./replica-handle.ts";

/** A replica that refuses the first proposals. */
function refusing(refusals: Refusal[]): ReplicaHandle {
  const replica: Pick<ReplicaHandle, "memberId" | "prepare" | "propose"> = {
    memberId: 7n,
    prepare: (_kind, data) => ({ id: 1, data }) as ReturnType<ReplicaHandle["prepare"]>,
    propose: (_, waiter) => {
      const refusal = refusals.shift();
      if (refusal === undefined) waiter.applied({} as Parameters<typeof waiter.applied>[0]);
      else waiter.unserved(refusal);
    },
  };
  return replica as ReplicaHandle;
}

test("a member that is refused at once lets the process go on before it tries again", async () => {
  const steps: string[] = [];
  const pause = (): Promise<void> =>
    new Promise((resolve) => {
      setImmediate(() => {
        steps.push("pause");
        resolve();
      });
    });
  const replica = refusing(["tooManyRequests", "timeout"]);
  const failed = (reason: Refusal): void => void steps.push(reason);
  const lost = (): Promise<void> => new Promise(() => {});
  expect(await publishAttributes(replica, { name: "n", clientUrls: [] }, failed, lost, pause)).toBe(
    true,
  );
  expect(steps).toEqual(["tooManyRequests", "pause", "timeout", "pause"]);
});

test("a proposal that may be lost is repeated without a failure or a pause", async () => {
  const waiters: Parameters<ReplicaHandle["propose"]>[1][] = [];
  const replica = refusing([]);
  const unanswered: ReplicaHandle = {
    ...replica,
    propose: (prepared, waiter) => {
      if (waiters.push(waiter) > 1) replica.propose(prepared, waiter);
    },
  };
  const losses = [Promise.resolve()];
  const lost = (): Promise<void> => losses.shift() ?? new Promise(() => {});
  const never = (): never => expect.unreachable();
  expect(
    await publishAttributes(unanswered, { name: "n", clientUrls: [] }, never, lost, never),
  ).toBe(true);
  expect(waiters).toHaveLength(2);
});
