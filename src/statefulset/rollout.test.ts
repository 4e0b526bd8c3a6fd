// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Pod, Pods, Template } from "./pods.ts";
import { Rollout } from "./rollout.ts";

const READY: Pod = {
  uid: "a",
  owner: "set",
  revision: "new",
  isTerminating: false,
  isServerRunning: false,
  isReady: true,
  problem: undefined,
};

test.each<[string, Partial<Template>, Partial<Pod>, string]>([
  ["the expected template", {}, {}, "done"],
  ["a StatefulSet that has rejected the change", { hash: "old" }, {}, "wait"],
  ["a change that Kubernetes has not seen", { revision: undefined }, {}, "wait"],
  ["a terminating pod", {}, { isTerminating: true }, "wait"],
  ["an outdated pod that is down", {}, { revision: "old", isReady: false }, "acted"],
  ["a down pod below the partition", { partition: 1 }, { revision: "old", isReady: false }, "wait"],
  ["a ready pod below the partition", { partition: 1 }, { revision: "old" }, "done"],
])("the step under RollingUpdate with %s", async (_, change, pod, kind) => {
  const template = { revision: "new", hash: "new", pods: 1, isRollingUpdate: true, partition: 0 };
  const pods = {
    template: async () => ({ ...template, ...change }),
    list: async () => [{ ...READY, ...pod }],
    delete: async () => {},
  };
  const rollout = new Rollout(pods as unknown as Pods, [""]);
  expect(await rollout.step("new")).toMatchObject({ kind });
});
