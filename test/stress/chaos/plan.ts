// SPDX-License-Identifier: Apache-2.0

import { SeededRandom } from "../../support/harness/seeded-random.ts";

/** How many members a fault may meet at once. */
type Reach = "all" | "one" | "cluster";

/**
 * Whatever the members can survive may meet all of them. Only a minority of disks is lost at a time, and
 * one goes back to an older state only while all others are up to date: no quorum protocol survives more.
 */
const reaches = {
  "stopped process": "all",
  "killed process": "all",
  "disk stands still": "all",
  "slow disk": "all",
  "full disk": "one",
  "full archive disk": "cluster",
  "hung bucket": "cluster",
  "failing bucket": "cluster",
  "shared bucket": "cluster",
  "leader change": "cluster",
  "member change": "one",
  "clock jumps": "all",
  "little memory": "all",
  "new certificates": "cluster",
  "storm of clients": "cluster",
  "old disk": "one",
  "lost disk": "one",
  "overlapping disk losses": "one",
  "power failure": "cluster",
  "power failure with a lost disk": "one",
} as const satisfies Readonly<Record<string, Reach>>;

export type FaultKind = keyof typeof reaches;
export const faultKinds = Object.keys(reaches) as FaultKind[];

/** Nothing else may happen meanwhile. */
const ALONE: ReadonlySet<FaultKind> = new Set([
  "leader change",
  "member change",
  "old disk",
  "lost disk",
  "overlapping disk losses",
  "power failure",
  "power failure with a lost disk",
]);

export interface PlannedFault {
  readonly kind: FaultKind;
  /** Whom it meets, counted from the leader of that moment on; empty if it meets no member alone. */
  readonly targets: readonly number[];
  readonly afterMs: number;
  readonly forMs: number;
  /** From 0 to 99: how strong it is. */
  readonly strength: number;
}

const START_MS_MAX = 1_500;
const SHORT_MS = 300;
const LONG_MS = 5_000;

/** Endless rounds of one fault or two at once. Each kind comes once before any comes again. */
export function* planRounds(
  seed: number,
  members: number,
  kinds: readonly FaultKind[],
): Generator<readonly PlannedFault[]> {
  const random = new SeededRandom(seed);
  const shuffled = <T>(items: readonly T[]): T[] =>
    items
      .map((item) => ({ item, place: random.intBelow(2 ** 32) }))
      .sort((one, other) => one.place - other.place)
      .map(({ item }) => item);
  const bag: FaultKind[] = [];
  const next = (): FaultKind => {
    if (bag.length === 0) bag.push(...shuffled(kinds));
    return bag.shift() as FaultKind;
  };
  const plan = (kind: FaultKind, free: number[]): PlannedFault => {
    const reach = reaches[kind];
    const most = reach === "all" && random.chance(40) ? free.length : 1;
    const count = reach === "cluster" ? 0 : 1 + random.intBelow(most);
    return {
      kind,
      targets: free.splice(0, count),
      afterMs: random.intBelow(START_MS_MAX),
      forMs: SHORT_MS + random.intBelow(LONG_MS - SHORT_MS),
      strength: random.intBelow(100),
    };
  };
  for (;;) {
    // The leader comes first as often as not.
    const others = shuffled(Array.from({ length: members - 1 }, (_, at) => at + 1));
    const free = random.chance(50) ? [0, ...others] : [...others, 0];
    const round = [plan(next(), free)];
    const isAlone = (kind: FaultKind | undefined): boolean => kind === undefined || ALONE.has(kind);
    const isShared = random.chance(60) && !isAlone(round[0]?.kind) && free.length > 0;
    if (isShared && !isAlone(bag[0])) round.push(plan(next(), free));
    yield round;
  }
}
