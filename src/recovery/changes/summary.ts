// SPDX-License-Identifier: Apache-2.0

import { bytesOf } from "../../base/binary-string.ts";
import { decodeBytes } from "../../base/byte-text.ts";
import { counted } from "../../base/counted.ts";
import { HELM_RELEASE } from "../../kubernetes/object-key.ts";
import { type Change, type ChangeEffect, sharedFolder, type Verb, verbOf } from "./change.ts";

const VERBS: readonly Verb[] = ["created", "changed", "replaced", "deleted"];
/** More objects or fields than this are counted instead of named. */
const NAMED_MAX = 2;

const text = (name: string): string => decodeBytes(bytesOf(name));

/** The namespace or the prefix. Like `whatOf`, it has names from the cluster, which are not escaped. */
export function whereOf({ places, isOfKubernetes }: Change): string {
  if (!isOfKubernetes) return text(sharedFolder(places)) || "-";
  const namespaces = [...places].filter((place) => place !== "").sort();
  if (namespaces.length > NAMED_MAX) return `${namespaces.length} namespaces`;
  return text(namespaces.join()) || "(cluster)";
}

/** A line such as `deleted Namespace payments, and with it 27 objects`. It has no values. */
export function whatOf({
  effects,
  isOfKubernetes,
}: {
  readonly effects: ReadonlyMap<string, ChangeEffect>;
  readonly isOfKubernetes: boolean;
}): string {
  const all = [...effects.values()].filter((effect) => verbOf(effect) !== undefined);
  const releases = all.filter(({ label }) => HELM_RELEASE.test(label));
  const others = all.filter((effect) => !effect.isCascade && !releases.includes(effect));
  const own = others.length > 0 ? others : all.filter(({ isCascade }) => !isCascade);
  const noun = isOfKubernetes ? "object" : "key";
  const parts = VERBS.flatMap((verb) => {
    const some = own.filter((effect) => verbOf(effect) === verb);
    return some.length === 0
      ? []
      : `${verb} ${namesOf(some, noun)}${verb === "changed" ? fieldsOf(some) : ""}`;
  });
  const cascade = all.filter(({ isCascade }) => isCascade).length;
  const record = releases.find(({ existed, isCascade }) => !existed && !isCascade);
  return (
    releaseText(record, others.length > 0 ? releases : []) +
    (parts.join("; ") || "no lasting effect") +
    (cascade === 0 ? "" : `, and with it ${counted(cascade, noun)}`)
  );
}

/** @param created the record of a new revision */
function releaseText(created: ChangeEffect | undefined, records: readonly ChangeEffect[]): string {
  const record = created ?? records.find(({ isCascade }) => !isCascade);
  const [, release, version] = HELM_RELEASE.exec(record?.label ?? "") ?? [];
  if (release === undefined) return "";
  return `release ${text(release)}${created ? `, revision ${version}` : ""}: `;
}

function namesOf(effects: readonly ChangeEffect[], noun: string): string {
  if (effects.length <= NAMED_MAX)
    return effects.map(({ kind, label }) => text(`${kind} ${label}`.trim())).join(" and ");
  const [kind, other] = new Set(effects.map((effect) => effect.kind));
  return counted(effects.length, kind && other === undefined && !kind.endsWith("s") ? kind : noun);
}

function fieldsOf(effects: readonly ChangeEffect[]): string {
  const fields = [...new Set(effects.flatMap((effect) => effect.fields))].map(shortField);
  if (fields.length === 0) return "";
  return ` (${fields.length > NAMED_MAX ? counted(fields.length, "field") : fields.join(", ")})`;
}

function shortField(path: string): string {
  return path
    .replace(/^metadata\.(label|annotation)s\./, "$1 ")
    .replace(/^spec\.(.*template\.spec\.)?/, "");
}
