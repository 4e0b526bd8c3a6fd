// SPDX-License-Identifier: Apache-2.0
//
// The changes that the command behind a listed change may have made too. A slow API server splits one
// command into several lines, and a delete or an encrypted write does not say whose it is.
//
//   10:00:01  kubectl        changed Deployment web     the listed change
//   10:00:04  kubectl        changed Service web        a neighbour: it has the same author
//   10:00:05  kubectl-patch  changed ConfigMap rates    none: it has another author
//   10:00:07  (delete)       deleted ConfigMap flags    a neighbour: an apply can prune
//   10:00:09  kubectl        changed Deployment web     none: one command writes an object once
//
// Other keys than Kubernetes' have no authors, and a script can mix any writes, so there each close change is one.

import { type Change, type ChangeEffect, recordsOf, verbOf } from "./change.ts";
import { mayDelete, REPLACES } from "./continues.ts";
import { DELETE, DIRECT, HELM, UNKNOWN } from "./object-write.ts";

/** One command may pause this long between two writes. */
export const WINDOW_MS = 20_000;
/** On each side of a change. More distant ones are not offered. */
const NEIGHBOURS_MAX = 50;

const AUTHORLESS = [DELETE, UNKNOWN];

/** @param listed the changes of people in the order of their first revisions, with or without `change` */
export function neighboursOf(change: Change, listed: readonly Change[]): Change[] {
  const others = listed.filter(
    (other) =>
      other !== change &&
      !change.isOfOtherUser(other) &&
      other.isOfKubernetes === change.isOfKubernetes &&
      (change.isRepeated || !other.isRepeated) &&
      other.effects.values().some(verbOf),
  );
  const earlier = others.filter(({ first }) => first < change.first).reverse();
  const later = others.filter(({ first }) => first > change.first);
  return [...outwards(change, earlier).reverse(), ...outwards(change, later)];
}

/** A long command can be many lines, so the window moves on with each neighbour of the same author. */
function outwards(change: Change, others: readonly Change[]): Change[] {
  const found: Change[] = [];
  const isOneKey = new Set(change.effects.values().map(({ cause }) => cause)).size === 1;
  // A change of several keys may itself end with the start of the next command, so there a rewrite proves nothing.
  const isRelated = (other: Change): boolean => {
    const pair = inOrder(change, other);
    if (!change.isOfKubernetes) return !supersedes(...pair);
    const mayBeOne = mayBeOneCommand(...pair) || mayHaveDeleteOf(other, change);
    return mayBeOne && !(isOneKey && rewrites(...pair));
  };
  let edge = change;
  for (const other of others) {
    // An unknown time is no pause, so without times, only an unrelated write ends the search.
    const isTimeless = !change.isOfKubernetes && !(edge.isTimeExact && other.isTimeExact);
    if (isTimeless && !isRelated(other)) break;
    if (!isTimeless && !(isWithinWindow(...inOrder(edge, other)) && isRelated(other))) continue;
    if (other.author === change.author) edge = other;
    if (found.push(other) === NEIGHBOURS_MAX) break;
  }
  return found;
}

function inOrder(one: Change, other: Change): [Change, Change] {
  return one.first < other.first ? [one, other] : [other, one];
}

/** A pause counts only if the known times prove it. */
function isWithinWindow({ end }: Change, later: Change): boolean {
  return end.unixMs === undefined || later.unixMs - end.unixMs <= WINDOW_MS;
}

/** One command writes a key twice only to replace it, unless it is Helm. */
function rewrites(earlier: Change, later: Change): boolean {
  if (earlier.author === HELM || later.author === HELM) return false;
  return earlier.effects
    .entries()
    .some(
      ([name, { exists }]) => later.effects.has(name) && (exists || !REPLACES.test(later.author)),
    );
}

/** A script may delete keys and put them anew, but it does not put values only to discard them all. */
function supersedes(earlier: Change, later: Change): boolean {
  return (
    later.first === later.last &&
    earlier.effects.entries().every(([name, { exists }]) => exists && later.effects.has(name))
  );
}

function mayBeOneCommand(earlier: Change, later: Change): boolean {
  if (earlier.author === HELM || later.author === HELM) return mayBeOneRun(earlier, later);
  const authors = [earlier.author, later.author];
  if (earlier.author === later.author || authors.includes(UNKNOWN)) return true;
  return authors.includes(DELETE) && authors.every(mayDelete);
}

/** The line of an undo or of Helm takes in each delete close to it, whoever has made that. */
function mayHaveDeleteOf({ author, effects }: Change, change: Change): boolean {
  const isUnclaimed = (effect: ChangeEffect): boolean =>
    verbOf(effect) === "deleted" && !effect.isCascade && !effect.isHook && !effect.release;
  const mayBeOwn = change.author !== HELM && mayDelete(change.author);
  return mayBeOwn && [DIRECT, HELM].includes(author) && effects.values().some(isUnclaimed);
}

function mayBeOneRun(earlier: Change, later: Change): boolean {
  const [run, other] = earlier.author === HELM ? [earlier, later] : [later, earlier];
  if (other.author === DIRECT) return false;
  const isOverlap = later.first < earlier.last;
  const [first, second] = [recordsOf(earlier), recordsOf(later)];
  // A run begins with its new record, after the namespace and the definitions of a first install.
  if (!isOverlap && second.some(isCreated)) return earlier.by === later.by && first.length === 0;
  const release = recordsOf(run)[0]?.release;
  if (AUTHORLESS.includes(other.author))
    return other.effects.values().some((effect) => mayBeOfRelease(effect, release));
  if (other.author !== HELM) return other.author === run.by;
  if (isOverlap || first.length === 0 || second.length === 0) return true;
  const isUninstallAfterRun = first.some(isCreated) && second.some(({ exists }) => !exists);
  return first[0]?.release === second[0]?.release && !isUninstallAfterRun;
}

const isCreated = ({ existed }: ChangeEffect): boolean => !existed;

function mayBeOfRelease(effect: ChangeEffect, release: string | undefined): boolean {
  if (effect.isCascade) return false;
  if (effect.release === undefined) return effect.isEncrypted || effect.isHook;
  return effect.release === (release ?? effect.release);
}
