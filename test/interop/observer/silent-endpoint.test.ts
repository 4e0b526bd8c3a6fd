// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { collectFacts } from "../../../src/doctor/index.ts";
import { ETCD, ObservedCluster } from "./observed-cluster.ts";

test("doctor waits for the metrics of a silent endpoint during its sample, not after it", async () => {
  const askedMs: number[] = [];
  const silent = createServer((socket) =>
    socket
      .on("error", () => {})
      .on("data", (bytes) => {
        if (bytes.includes("GET /metrics")) askedMs.push(Date.now());
      }),
  );
  onTestFinished(() => void silent.close());
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const { cluster } = await ObservedCluster.create([ETCD]);
  const endpoints = [...cluster.endpoints, `127.0.0.1:${(silent.address() as AddressInfo).port}`];
  const { atMs } = await collectFacts({ endpoints }, [], false);
  expect(askedMs.map((ms) => ms < atMs)).toEqual([true]);
});
