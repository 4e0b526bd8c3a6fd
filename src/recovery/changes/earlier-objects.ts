// SPDX-License-Identifier: Apache-2.0
//
// The objects of a change as they were before it, for a revert through the API server.
//
// An object that cannot be given whole is left out. With a field missing, an apply would delete that field.

import { objectName } from "../../kubernetes/kinds.ts";
import { manifestOf, unknownFields } from "../../kubernetes/manifest.ts";
import { HELM_RELEASE } from "../../kubernetes/object-key.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import { commandText, kubectl } from "../undo/conflict.ts";
import { isOfControllers } from "./causes.ts";
import { type Change, type ChangeEffect, verbOf } from "./change.ts";

/** An apply creates objects in their order, and others need these. */
const FIRST_KINDS = ["CustomResourceDefinition", "Namespace"];

/** A key of a change. Each text continues a sentence that begins with its name. */
export interface EarlierObject {
  /** As a binary string. */
  readonly name: string;
  readonly manifest?: object;
  /** What an apply of the manifests does not give back. */
  readonly lacks?: readonly string[];
  readonly note?: string | undefined;
}

/** @param change with the values of its keys */
export function earlierObjects(change: Change, showsSecrets: boolean): EarlierObject[] {
  const effects = [...change.effects].filter(([, effect]) => verbOf(effect) !== undefined);
  const rank = ([, { kind }]: [string, ChangeEffect]): number => -FIRST_KINDS.indexOf(kind);
  const gone = new Set(
    effects
      .filter(([, effect]) => verbOf(effect) !== "changed")
      .map(([key, { before }]) => StoredObject.of(key, before?.value)?.metadata.uid),
  );
  return effects
    .sort((a, b) => rank(a) - rank(b))
    .map(([key, effect]) => ({
      name: effect.kind === "" ? key : objectName(key, effect),
      ...earlierOf(key, effect, { showsSecrets, isGone: (uid) => gone.has(uid) }),
    }));
}

interface Rules {
  readonly showsSecrets: boolean;
  readonly isGone: (uid: string) => boolean;
}

function earlierOf(key: string, effect: ChangeEffect, rules: Rules): Omit<EarlierObject, "name"> {
  const object = StoredObject.of(key, effect.before?.value);
  const later = StoredObject.of(key, effect.after?.value);
  if (effect.kind === "") {
    const revision = (effect.revisions[0] ?? 1) - 1;
    return { lacks: [`is no Kubernetes object; etcdx ctl get --rev ${revision} prints its value`] };
  }
  if (HELM_RELEASE.test(effect.label))
    return { note: `is a record of Helm, and is left out; see ${commandText("helm", "rollback")}` };
  if (!effect.existed)
    return { note: `was created by the change; to delete it: ${kubectl("delete", key, later)}` };
  if (object === undefined) return { lacks: ["is encrypted, and is left out"] };
  const isDerived = effect.isCascade && (object.isControlled || isOfControllers(key, object));
  if (isDerived) return { note: "is left out, since a controller creates it" };
  if (object.is("Secret") && !rules.showsSecrets)
    return { lacks: ["is left out, since its data is hidden; --show-secrets prints it"] };
  const unknown = unknownFields(object);
  if (unknown.length > 0)
    return { lacks: [`is left out, since this release does not know its field ${unknown[0]}`] };
  const { members, addedItems } = manifestOf(
    object,
    effect.isReplaced ? undefined : later,
    rules.isGone,
  );
  const lacks = addedItems.map(
    (item) => `has got ${item}, which kubectl apply may keep; kubectl replace removes it`,
  );
  if (later === undefined && object.is("PersistentVolumeClaim") && object.spec.volumeName)
    lacks.push("gets a new UID, so its volume does not bind to it again; etcdx undo keeps the UID");
  return { manifest: members, lacks, note: noteOn(effect, object, rules) };
}

function noteOn(effect: ChangeEffect, object: StoredObject, { isGone }: Rules): string | undefined {
  if (effect.editedAt > 0)
    return `was edited again at revision ${effect.editedAt}, which an apply overwrites too`;
  return object.owners.some(isGone) ? "is printed without the owners that were deleted" : undefined;
}
