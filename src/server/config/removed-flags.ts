// SPDX-License-Identifier: Apache-2.0
//
// The `--experimental-*` options of etcd 3.5 and 3.6, which 3.7 removed. `etcdx server` accepts them as
// flags, variables and keys. Under the name `etcd` they are unknown, as in etcd 3.7.

import { invariant } from "../../base/invariant.ts";
import { changedGates, featureGates, featureGatesWith } from "./feature-gates.ts";
import { type FlagRow, row } from "./flag-row.ts";
import { findFlag } from "./flag-table.ts";
import type { FlagValue } from "./flag-value.ts";

const PREFIX = "experimental-";
const GATES = "feature-gates";

/** Options that only lost the prefix. */
const RENAMED: readonly string[] = [
  "bootstrap-defrag-threshold-megabytes",
  "compact-hash-check-time",
  "compaction-batch-limit",
  "compaction-sleep-interval",
  "corrupt-check-time",
  "distributed-tracing-address",
  "distributed-tracing-instance-id",
  "distributed-tracing-sampling-rate",
  "distributed-tracing-service-name",
  "downgrade-check-time",
  "enable-distributed-tracing",
  "max-learners",
  "memory-mlock",
  "peer-skip-client-san-verification",
  "snapshot-catchup-entries",
  "warning-apply-duration",
  "warning-unary-request-duration",
  "watch-progress-notify-interval",
];

/** Switches that became feature gates. */
const GATE_OF: Readonly<Record<string, string>> = {
  "compact-hash-check-enabled": "CompactHashCheck",
  "enable-lease-checkpoint": "LeaseCheckpoint",
  "enable-lease-checkpoint-persist": "LeaseCheckpointPersist",
  "initial-corrupt-check": "InitialCorruptCheck",
  "stop-grpc-service-on-defrag": "StopGRPCServiceOnDefrag",
  "txn-mode-write-with-shared-buffer": "TxnModeWriteWithSharedBuffer",
};

interface RemovedRow extends FlagRow {
  /** The option that has taken its place, and for `feature-gates` the gate. */
  readonly successor: string;
  readonly gate?: string;
}

export const removedFlags: readonly RemovedRow[] = [
  ...RENAMED.map((successor) => {
    const current = findFlag(successor);
    invariant(current !== undefined, `no flag ${successor}`);
    const yaml = PREFIX + successor.replace("catchup", "catch-up");
    const { type, defaultText, group, help } = current;
    return { ...row(PREFIX + successor, type, defaultText, group, help, { yaml }), successor };
  }),
  ...Object.entries(GATE_OF).map(([name, gate]) => ({
    ...row(PREFIX + name, "bool", "false", "features", ""),
    successor: GATES,
    gate,
  })),
];

/** The removed options that a program of this name accepts. */
export function removedFlagsOf(programName: string): readonly FlagRow[] {
  return programName === "etcd" ? [] : removedFlags;
}

/** The flag to use instead of a removed flag, variable or key; undefined for other words. */
export function successorOf(word: string, isOn = true): string | undefined {
  const found = removedFlags.find(({ name, env, yaml }) => [name, env, yaml].includes(word));
  return found && `--${found.successor}${found.gate === undefined ? "" : `=${found.gate}=${isOn}`}`;
}

export interface Replacement {
  readonly removed: FlagRow;
  /** The name of the option that has its value now; undefined if that was set too, and wins. */
  readonly option: string | undefined;
  /** The flag to use instead. */
  readonly advice: string;
}

/** Moves the values of removed options to their successors. */
export function replaceRemoved(given: ReadonlyMap<string, FlagValue>): {
  readonly values: ReadonlyMap<string, FlagValue>;
  readonly replacements: readonly Replacement[];
} {
  const values = new Map(given);
  const replacements = removedFlags.flatMap((removed): Replacement[] => {
    const { name, successor, gate } = removed;
    const value = values.get(name);
    if (value === undefined) return [];
    values.delete(name);
    const isOn = value.kind === "bool" && value.bool;
    const current = values.get(successor);
    const changes = current?.kind === "list" ? current.items : [];
    const isSuperseded =
      gate === undefined
        ? current !== undefined
        : changes.some((one) => one.startsWith(`${gate}=`));
    if (!isSuperseded) values.set(successor, gate ? withGate(changes, gate, isOn) : value);
    const advice = successorOf(name, isOn) ?? "";
    return [{ removed, option: isSuperseded ? undefined : successor, advice }];
  });
  return { values, replacements };
}

function withGate(changes: readonly string[], gate: string, isOn: boolean): FlagValue {
  invariant(
    featureGates.some(({ name }) => name === gate),
    `no gate ${gate}`,
  );
  return { kind: "list", items: changedGates(featureGatesWith([...changes, `${gate}=${isOn}`])) };
}
