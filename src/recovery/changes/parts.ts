// SPDX-License-Identifier: Apache-2.0
//
// The pieces of a change that one command is known to have made: an object with its cascade, a transaction,
// or a Helm release. Only time and authors have joined the parts into a change, so the user decides on them.

import { type Change, type ChangeEffect, recordsOf, verbOf } from "./change.ts";
import { neighboursOf } from "./neighbours.ts";
import { HELM } from "./object-write.ts";

/** The further parts of a change are offered as one. */
const PARTS_MAX = { named: 30, neighbour: 8 };

export interface Part {
  readonly change: Change;
  /** Whether it is of a change that the user has named, and not of a neighbour. */
  readonly isNamed: boolean;
  /** By the key, as a binary string. */
  readonly effects: ReadonlyMap<string, ChangeEffect>;
}

/** The keys of one part, with their effects. */
type Group = readonly (readonly [string, ChangeEffect])[];

/**
 * The parts of the named changes, and then those of their neighbours.
 * @param listed the changes of people, in the order of their first revisions
 * @param isSelected other keys are in no part
 */
export function partsAround(
  named: readonly Change[],
  listed: readonly Change[],
  isSelected: (name: string) => boolean,
): Part[] {
  const neighbours = new Set(named.flatMap((change) => neighboursOf(change, listed)));
  const deleted = new Set(named.flatMap(deletedKeys));
  // With the creation of a deleted key, the undo would not bring that key back.
  const isOffered = (group: Group): boolean =>
    !group.some(([name, effect]) => deleted.has(name) && verbOf(effect) === "created");
  const first = Math.min(...named.map((change) => change.first));
  return [
    ...named.flatMap((change) => partsOf(change, true, groupsOf(change, isSelected))),
    ...[...neighbours.difference(new Set(named))]
      .sort((a, b) => a.first - b.first)
      .flatMap((change) => {
        const groups = groupsOf(change, isSelected);
        return partsOf(change, false, change.first < first ? groups.filter(isOffered) : groups);
      }),
  ];
}

/** Apart from those that one run of Helm can both create and delete, which are its hooks. */
function deletedKeys({ author, effects }: Change): string[] {
  return [...effects].flatMap(([name, { exists, isHook, isEncrypted }]) =>
    exists || isHook || (isEncrypted && author === HELM) ? [] : name,
  );
}

/** Whether each named change is known to be one command, and all of it. */
export function isCertain(parts: readonly Part[]): boolean {
  const changes = new Set(parts.map(({ change }) => change));
  return changes.size === parts.length && parts.every(({ isNamed }) => isNamed);
}

/** With those of their cascades. */
export function revisionsOf(parts: readonly Pick<Part, "effects">[]): number[] {
  const effects = parts.flatMap((part) => [...part.effects.values()]);
  return [...new Set(effects.flatMap(({ revisions }) => revisions))];
}

function groupsOf(change: Change, isSelected: (name: string) => boolean): Group[] {
  const isOfRelease = releaseTest(change);
  const selected = change.effects.entries().filter(([name]) => isSelected(name));
  const byRoot = Map.groupBy(selected, ([, effect]) => {
    const root = change.effects.get(effect.cause) ?? effect;
    return isOfRelease(root) ? "release" : root.revisions[0];
  });
  return [...byRoot.values()].filter((group) => group.some(([, each]) => verbOf(each)));
}

function partsOf(change: Change, isNamed: boolean, groups: readonly Group[]): Part[] {
  const last = (isNamed ? PARTS_MAX.named : PARTS_MAX.neighbour) - 1;
  return [...groups.slice(0, last), groups.slice(last).flat()]
    .filter((group) => group.length > 0)
    .map((group) => ({ change, isNamed, effects: new Map(group) }));
}

/** Helm marks its objects and its hooks, and writes its record last. Encryption hides the mark. */
function releaseTest(change: Change): (effect: ChangeEffect) => boolean {
  const records = change.author === HELM ? recordsOf(change) : [];
  const end = Math.max(0, ...records.flatMap(({ revisions }) => revisions));
  return ({ release, isHook, revisions }) =>
    (isHook || release === records[0]?.release) && revisions.every((revision) => revision <= end);
}
