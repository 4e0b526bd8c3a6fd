// SPDX-License-Identifier: Apache-2.0
//
// What `util recover` makes a new cluster of, and what it may promise (ADR 53).
//
// Stores and WALs are lost independently, so they are chosen independently. Example: n1 and n2
// acknowledge entry 50 while n3 is down, and then their stores become corrupt. n3's store ends at
// entry 30. The plan is n3's store, followed by entries 31 to 50 of n1's WAL.

import { majorityOf } from "../../base/majority.ts";
import { type TermRun, termAt } from "../../base/term-runs.ts";

export interface EntryId {
  readonly index: number;
  /** 0 if a store of etcd 3.4 does not record it. */
  readonly term: number;
}

/** Consecutive entries of a WAL: those after `base`, up to `last`. */
export interface EntryRun {
  readonly base: number;
  readonly last: number;
  readonly commit: number;
  readonly terms: readonly TermRun[];
}

/** A store, or an empty one, and the entries to apply to it. `end` is the last of them. */
export interface RepairPlan<Store extends EntryId, Run extends EntryRun> {
  readonly store: Store | undefined;
  readonly steps: readonly { readonly run: Run; readonly from: number; readonly to: number }[];
  readonly end: EntryId;
}

export function endOf({ last, terms }: EntryRun): EntryId {
  return { index: last, term: termAt(terms, last) ?? 0 };
}

/** Raft's order of logs: positive if the first is more up to date. */
export function compareEnds(a: EntryId, b: EntryId): number {
  return a.term - b.term || a.index - b.index;
}

/**
 * The most up-to-date state that intact stores and runs can form; undefined if there is none. Of
 * equal ones, the first in the arguments is used.
 */
export function planRepair<Store extends EntryId, Run extends EntryRun>(
  stores: readonly Store[],
  runs: readonly Run[],
): RepairPlan<Store, Run> | undefined {
  const [store] = stores.toSorted((a, b) => b.index - a.index);
  const alone = store && { store, steps: [], end: { index: store.index, term: store.term } };
  const plans = runs.flatMap((run) => planUpTo(store, runs, run, run.last) ?? []);
  return [...plans, ...(alone ? [alone] : [])].toSorted((a, b) => compareEnds(b.end, a.end))[0];
}

/** An older store is never needed: its entries are committed, so the newest store has them. */
function planUpTo<Store extends EntryId, Run extends EntryRun>(
  store: Store | undefined,
  runs: readonly Run[],
  run: Run,
  to: number,
): RepairPlan<Store, Run> | undefined {
  const applied = store?.index ?? 0;
  const end = { index: to, term: termAt(run.terms, to) ?? 0 };
  if (run.base <= applied) {
    if (to < applied || (store !== undefined && !continues(run, store))) return undefined;
    return { store, steps: [{ run, from: applied, to }], end };
  }
  for (const earlier of runs) {
    if (earlier.base >= run.base || !leadsTo(earlier, run)) continue;
    const plan = planUpTo(store, runs, earlier, run.base);
    if (plan !== undefined)
      return { store, steps: [...plan.steps, { run, from: run.base, to }], end };
  }
  return undefined;
}

/** A deposed leader's entries may have a store's index without being the ones that it has applied. */
function continues(run: EntryRun, { index, term }: EntryId): boolean {
  const logged = termAt(run.terms, index);
  if (index === 0 || (logged === undefined && run.commit >= index)) return true;
  return term === 0 || logged === term;
}

/** Whether both runs agree on the entries up to the base of the later one. */
function leadsTo(earlier: EntryRun, later: EntryRun): boolean {
  const { base } = later;
  if (earlier.last < base) return false;
  if (earlier.commit >= base && later.commit >= base) return true;
  return [base, base + 1].some((index) => {
    const term = index <= Math.min(earlier.last, later.last) && termAt(later.terms, index);
    return term !== undefined && term === termAt(earlier.terms, index);
  });
}

/** A member whose WAL is known to end with this entry, and which has forgotten none. */
export interface Witness {
  readonly id: bigint;
  readonly end: EntryId;
}

/**
 * Whether a state that ends at `end` has every committed entry. Each quorum must contain a witness
 * that is not more up to date: by Raft's election rule, the state then has what that quorum has
 * committed. `configurations` are the sets of voters that may have been in effect at its end.
 */
export function hasAllCommitted(
  end: EntryId,
  witnesses: readonly Witness[],
  configurations: readonly (readonly bigint[])[],
): boolean {
  // Two directories of one member are copies from different times, and the later one counts.
  const isCovered = (id: bigint): boolean => {
    const own = witnesses.filter((witness) => witness.id === id);
    return own.length > 0 && own.every((witness) => compareEnds(witness.end, end) <= 0);
  };
  return configurations.every(
    (voters) =>
      voters.length > 0 &&
      voters.filter(isCovered).length > voters.length - majorityOf(voters.length),
  );
}
