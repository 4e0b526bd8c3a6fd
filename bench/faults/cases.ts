// SPDX-License-Identifier: Apache-2.0

import { clientFaults } from "./client-faults.ts";
import { diskFaults } from "./disk-faults.ts";
import type { Fault } from "./fault.ts";
import { networkFaults } from "./network-faults.ts";
import { processFaults } from "./process-faults.ts";

/** One row of the comparison. */
export interface FaultCase {
  readonly name: string;
  readonly fault: Fault;
  readonly target: Fault["targets"][number];
  /**
   * The load comes from etcd's Go client, or goes through a kube-apiserver. `early` is the load of the
   * rows for `--early-apply`: as `go`, with one more client that has only the faulty member.
   */
  readonly load: "go" | "early" | "kubernetes";
}

export const FAULTS = [...processFaults, ...diskFaults, ...networkFaults, ...clientFaults];

const KUBERNETES_FAULTS = ["stalled-wal", "partition"];
const EARLY_APPLY_FAULTS = ["none", "stalled-wal", "slow-wal", "stalled-store"];

const GO_CASES = FAULTS.flatMap((fault) =>
  fault.targets.map((target): FaultCase => {
    const name = fault.targets.length > 1 ? `${fault.name}-${target}` : fault.name;
    return { name, fault, target, load: "go" };
  }),
);

export const CASES: readonly FaultCase[] = [
  ...GO_CASES,
  ...GO_CASES.filter(({ fault }) => EARLY_APPLY_FAULTS.includes(fault.name)).map(
    (row): FaultCase => ({ ...row, name: `early-${row.name}`, load: "early" }),
  ),
  ...GO_CASES.filter(({ fault }) => KUBERNETES_FAULTS.includes(fault.name)).map(
    (row): FaultCase => ({ ...row, name: `kube-${row.name}`, load: "kubernetes" }),
  ),
];
