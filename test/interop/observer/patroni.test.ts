// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { expect, test } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { hasPatroni, startPatroni } from "../patroni.ts";
import { ETCD, ObservedCluster, POLL } from "./observed-cluster.ts";

test.runIf(orLeftOut(hasPatroni(), "Debian's PostgreSQL or Patroni is missing (INTEROP_PYTHON)"))(
  "Patroni, which reads the member list, starts and fails over beside an observer that hangs",
  async () => {
    const observed = await ObservedCluster.create([ETCD, ETCD, ETCD]);
    const start = (name: string) =>
      startPatroni(name, observed.cluster.endpoints[0] ?? "", { listsMembers: true });
    await observed.start();
    const first = await start("first");
    await expect.poll(() => first.is("primary"), POLL).toBe(true);
    observed.signal("SIGSTOP");
    const second = await start("second");
    await expect.poll(() => second.is("replica"), POLL).toBe(true);
    expect(first.log()).not.toMatch(/demot/i);
    await first.stop();
    await expect.poll(() => second.is("primary"), POLL).toBe(true);
    expect(first.log() + second.log()).not.toContain(observed.endpoint);
  },
);
