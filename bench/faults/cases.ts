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
}

export const FAULTS = [...processFaults, ...diskFaults, ...networkFaults, ...clientFaults];

export const CASES: readonly FaultCase[] = FAULTS.flatMap((fault) =>
  fault.targets.map((target) => {
    const name = fault.targets.length > 1 ? `${fault.name}-${target}` : fault.name;
    return { name, fault, target };
  }),
);
