// SPDX-License-Identifier: Apache-2.0

import { sha1 } from "../../../src/base/sha1.ts";
import {
  EMPTY,
  historyOf,
  initialId,
  initialLog,
  type Machine,
  type Rules,
  type Volume,
  type World,
} from "./world.ts";

export const ORIGINAL_CLUSTER = 1;

/** What can become of a disk without an operator. `lagging` is intact, but missed the last write. */
export const faultKinds = [
  "intact",
  "lagging",
  "empty",
  "empty with backups",
  "rolled back",
  "without WAL",
  "unmounted",
] as const;
/** What an operator can put there. */
export const operatorKinds = [
  "restored",
  "restored from another backup",
  "restored by etcdutl",
  "restored by etcdutl from another backup",
  "recovered",
  "from another cluster",
] as const;
/** `rolled back unnoticed` is what corruption would lead to if a start missed it. */
export type DiskKind =
  | (typeof faultKinds)[number]
  | (typeof operatorKinds)[number]
  | "rolled back unnoticed"
  | "of the next machine";

function machineWith(rules: Rules, kind: DiskKind, at: number, count: number): Machine {
  const initial = initialLog(count);
  const started = `${initial} ${initial.replaceAll("initial", "start")}`;
  const own = { state: "intact", cluster: ORIGINAL_CLUSTER, id: initialId(at) } as const;
  const intact: Volume = { ...own, log: `${started} write`, content: "", initialFingerprint: "" };
  const restored = (content: string, source: string | undefined): Machine => {
    const cluster = Number(
      rules.restoredClusterId(BigInt(ORIGINAL_CLUSTER), source, sha1) % 1_000_000n,
    );
    // An etcd member, or one of an earlier release, has only the cluster ID to go by.
    const initialFingerprint = source === undefined ? content : undefined;
    return { volume: { ...own, cluster, log: initial, content, initialFingerprint } };
  };
  switch (kind) {
    case "intact":
      return { volume: intact };
    case "lagging":
    case "rolled back unnoticed":
      return { volume: { ...intact, log: started } };
    case "of the next machine":
      return { volume: { ...intact, id: initialId((at + 1) % count) } };
    case "empty":
      return { volume: EMPTY };
    case "empty with backups":
      return { volume: EMPTY, hasBackups: true };
    case "rolled back":
      return { volume: { ...intact, state: "incomplete", log: started } };
    case "without WAL":
      return { volume: { ...intact, state: "incomplete" } };
    case "unmounted":
      return { volume: EMPTY, unmounted: intact };
    case "restored":
      return restored("a", "a");
    case "restored from another backup":
      return restored("b", "b");
    case "restored by etcdutl":
      return restored("c", undefined);
    case "restored by etcdutl from another backup":
      return restored("d", undefined);
    case "recovered":
      return {
        volume: {
          ...own,
          cluster: 20 + at,
          id: 20 + at,
          log: `initial:${20 + at}`,
          content: "e",
          initialFingerprint: "e",
        },
      };
    case "from another cluster": {
      const log = started.replaceAll(":1", ":3");
      return {
        volume: { ...own, cluster: 3, id: 30 + at, log, content: "f", initialFingerprint: "f" },
      };
    }
  }
}

/** A cluster that has acknowledged a write; undefined if too many members lag for that. */
export function afterFaults(
  rules: Rules,
  kinds: readonly DiskKind[],
  faultsLeft: number,
): World | undefined {
  if (2 * kinds.filter((kind) => kind === "lagging").length >= kinds.length) return undefined;
  const { volume } = machineWith(rules, "intact", 0, kinds.length);
  return {
    machines: kinds.map((kind, at) => machineWith(rules, kind, at, kinds.length)),
    committed: { [historyOf(volume)]: volume.log },
    ...{ bootstraps: 0, faultsLeft, writesLeft: 0 },
  };
}

export function firstStart(count: number, faultsLeft: number): World {
  const machines = Array.from({ length: count }, () => ({ volume: EMPTY }));
  return { machines, committed: {}, bootstraps: 0, faultsLeft, writesLeft: 0 };
}

/** Every assignment to three machines. The second and third are interchangeable; the first coordinates. */
export function* triples(kinds: readonly DiskKind[]): Generator<readonly DiskKind[]> {
  for (const first of kinds) {
    for (const [at, second] of kinds.entries()) {
      for (const third of kinds.slice(at)) yield [first, second, third];
    }
  }
}
