// SPDX-License-Identifier: Apache-2.0
//
// Deletes and some edits have no author, so only their time has put them into a change. That is enough
// for a list, but an undo needs a sign that one command has made them all.

import { exactJson } from "../../base/exact-json.ts";
import { locate } from "../../kubernetes/object-key.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import { type Change, type KeyEffect, verbOf } from "./change.ts";
import { sharedFolder } from "./grouper.ts";
import { HELM, HELM_RELEASE } from "./object-write.ts";

const REFERENCES = /"(?:name|\w+Name)":"([^"]+)"/g;

/** The pairs under a prefix that are older than the change, and still exist. Keys are binary strings. */
export type ReadOlder = (prefix: string) => AsyncIterable<readonly [string, Uint8Array]>;

interface Member {
  readonly name: string;
  readonly namespace: string;
  readonly effect: KeyEffect;
  readonly object: StoredObject | undefined;
}

/**
 * The keys of a change, divided into parts that may be different commands. A cascade is with its cause.
 * @param change with its values
 */
export async function separateActions(change: Change, readOlder: ReadOlder): Promise<string[][]> {
  const members = [...change.effects]
    .filter(([, effect]) => !effect.isCascade && verbOf(effect) !== undefined)
    .map(([name, effect]) => {
      const object = StoredObject.of(name, (effect.before ?? effect.after)?.value);
      return { name, namespace: locate(name)?.namespace ?? "", effect, object };
    });
  const isLoose = looseTest(change, members);
  if (change.first === change.last || !members.some(isLoose)) return [[...change.effects.keys()]];
  const parts = new Parts();
  if (change.author === HELM) joinReleases(members, isLoose, parts);
  else {
    for (const member of members) if (!isLoose(member)) parts.join(member.name, "authored");
    joinReferences(members, parts);
    if (new Set(members.map(({ name }) => parts.of(name))).size > 1)
      await joinSelections(members, readOlder, parts);
  }
  const lasting = [...change.effects].filter(([, effect]) => verbOf(effect) !== undefined);
  const groups = Map.groupBy(lasting, ([, { cause }]) => parts.of(cause));
  return [...groups.values()].map((group) => group.map(([name]) => name));
}

/** Whether only the time of its write has put a member into the change. */
function looseTest(change: Change, members: readonly Member[]): (member: Member) => boolean {
  const authored = members
    .flatMap(({ effect }) => (effect.exists && !effect.isAnonymous ? effect.revisions : []))
    .sort((a, b) => a - b);
  const [first = 0, last = 0] = [authored[0], authored.at(-1)];
  return ({ effect: { exists, isAnonymous, revisions }, object }) => {
    if (!exists) return true;
    if (!change.isOfKubernetes) return !change.isTimeExact;
    if (!isAnonymous) return false;
    // Edits that all lack an author have the same fields, unless those are encrypted.
    if (authored.length === 0) return object === undefined;
    return revisions.some((revision) => revision < first || revision > last);
  };
}

/** Helm marks its objects. Of an encrypted one, it is only known that Helm was running. */
function joinReleases(
  members: readonly Member[],
  isLoose: (member: Member) => boolean,
  parts: Parts,
): void {
  const releaseOf = ({ effect }: Member) => HELM_RELEASE.exec(effect.label)?.[1];
  const records = members.filter(releaseOf);
  const lastOf = ({ effect }: Member): number => effect.revisions.at(-1) ?? 0;
  for (const member of members) {
    const { name, effect, object } = member;
    const { annotations = {} } = object?.metadata ?? {};
    const isUnmarked = object === undefined || "helm.sh/hook" in annotations;
    const running = records.find((record) => lastOf(record) > lastOf(member));
    const owner = isLoose(member) ? isUnmarked && running : (running ?? records[0]);
    const release =
      releaseOf(member) ??
      (effect.exists ? undefined : annotations["meta.helm.sh/release-name"]) ??
      (owner ? releaseOf(owner) : undefined);
    if (release !== undefined || !isLoose(member)) parts.join(name, `release ${release}`);
  }
}

/** The objects of one application have one name, or name each other. */
function joinReferences(members: readonly Member[], parts: Parts): void {
  const objects = members.filter(({ effect }) => effect.kind !== "");
  const byLabel = Map.groupBy(objects, ({ effect }) => effect.label);
  for (const { name, namespace, effect, object } of objects) {
    const { spec, roleRef, subjects } = object?.decoded ?? {};
    const text = exactJson([spec ?? null, roleRef ?? null, subjects ?? null]);
    const labels = new Set([effect.label, ...text.matchAll(REFERENCES).map(([, label]) => label)]);
    for (const other of [...labels].flatMap((label) => byLabel.get(label ?? "") ?? [])) {
      const [here, there] = [namespace, other.namespace];
      if (other.effect.kind !== effect.kind && (here === there || here === "" || there === ""))
        parts.join(name, other.name);
    }
  }
}

/** `--all`, a selector and a file each leave nothing that they select. */
async function joinSelections(members: readonly Member[], readOlder: ReadOlder, parts: Parts) {
  const deleted = members.filter(
    ({ effect }) => effect.existed && (!effect.exists || effect.isReplaced),
  );
  const names = new Set(members.map(({ name }) => name));
  const selected: [selection: string, name: string][] = [];
  const spared = new Set<string>();
  for (const some of Map.groupBy(deleted, ({ effect }) => effect.kind).values()) {
    const prefix = sharedFolder(some.map(({ name }) => name));
    // `--all` deletes in the order of a list.
    const isSorted = some.every(({ name }, at) => name > (some[at - 1]?.name ?? ""));
    for (const { name, object } of some)
      for (const selection of selectionsOf(name, object, isSorted ? prefix : undefined))
        selected.push([selection, name]);
    for await (const [name, value] of readOlder(prefix)) {
      if (names.has(name)) continue;
      const object = StoredObject.of(name, value);
      if (object?.isTerminating) continue;
      for (const selection of selectionsOf(name, object, prefix)) spared.add(selection);
      // One other key is proof enough, and there may be millions.
      if (!object && some.every((member) => member.object === undefined)) {
        for (const member of some) spared.add(`all ${sharedFolder([member.name])}`);
        break;
      }
    }
  }
  for (const [selection, name] of selected) if (!spared.has(selection)) parts.join(name, selection);
}

function selectionsOf(name: string, object: StoredObject | undefined, prefix: string | undefined) {
  const { labels, annotations, managedFields, creationTimestamp = "" } = object?.metadata ?? {};
  const isApplied =
    annotations?.["kubectl.kubernetes.io/last-applied-configuration"] !== undefined ||
    managedFields?.some(({ operation }) => operation === "Apply");
  // The objects of a file are created in one second, or in the next.
  const createdMs = Date.parse(creationTimestamp);
  return [
    ...(prefix === undefined ? [] : [`all ${prefix}`, `all ${sharedFolder([name])}`]),
    ...Object.entries(labels ?? {}).map(([key, value]) => `label ${key}=${value}`),
    ...(isApplied ? [`file ${createdMs}`, `file ${createdMs + 1000}`] : []),
  ];
}

/** Disjoint sets of texts. */
class Parts {
  readonly #parents = new Map<string, string>();

  of(text: string): string {
    let root = text;
    while (this.#parents.has(root)) root = this.#parents.get(root) ?? "";
    if (root !== text) this.#parents.set(text, root);
    return root;
  }

  join(one: string, other: string): void {
    const [from, to] = [this.of(one), this.of(other)];
    if (from !== to) this.#parents.set(from, to);
  }
}
