// SPDX-License-Identifier: Apache-2.0

import { bytesOf } from "../../base/binary-string.ts";
import { decodeBytes } from "../../base/byte-text.ts";
import { counted } from "../../base/counted.ts";
import { HIGHLIGHTED_FIELD, type Highlight } from "../../kubernetes/highlights.ts";
import { HELM_RELEASE } from "../../kubernetes/object-key.ts";
import { type Change, type ChangeEffect, sharedFolder, type Verb, verbOf } from "./change.ts";
import { HELM } from "./object-write.ts";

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

interface Described {
  readonly effects: ReadonlyMap<string, ChangeEffect>;
  readonly isOfKubernetes: boolean;
  readonly author: string;
}

/** A line such as `deleted Namespace payments, and with it 27 objects`. Its only values are highlights. */
export function whatOf({ effects, isOfKubernetes, author }: Described): string {
  const all = [...effects.values()].filter((effect) => verbOf(effect) !== undefined);
  const [own, noun] = [
    all.filter(({ isCascade }) => !isCascade),
    isOfKubernetes ? "object" : "key",
  ];
  const records = own.filter(({ label }) => HELM_RELEASE.test(label));
  const others = own.filter((effect) => !records.includes(effect));
  const release = releaseText(records, author === HELM);
  const parts = release ? ofRelease(others) : sentences(own, noun);
  const cascade = all.length - own.length;
  return (
    ([release, parts.join("; ")].filter(Boolean).join(": ") || "no lasting effect") +
    (cascade === 0 ? "" : `, and with it ${counted(cascade, noun)}`)
  );
}

/** A chart puts its version into the labels of every object, so those are left to the count of fields. */
function ofRelease(effects: readonly ChangeEffect[]): string[] {
  const texts = highlightTexts(effects, ["image", "replicas"]);
  if (texts.length === 0) return sentences(effects, "object");
  const isExplained = (effect: ChangeEffect): boolean =>
    verbOf(effect) === "changed" &&
    effect.fields.length > 0 &&
    effect.fields.every((field) => HIGHLIGHTED_FIELD.test(field));
  const rest = effects.filter((effect) => !isExplained(effect));
  const unnamed = rest.map((effect) => ({
    ...effect,
    highlights: [],
    fields: otherFields(effect),
  }));
  return [shortList(texts, 0), ...sentences(unnamed, "object")];
}

function sentences(effects: readonly ChangeEffect[], noun: string): string[] {
  return VERBS.flatMap((verb) => {
    const some = effects.filter((effect) => verbOf(effect) === verb);
    if (some.length === 0) return [];
    if (verb !== "changed") return `${verb} ${namesOf(some, noun)}`;
    return scalingText(some) ?? `changed ${namesOf(some, noun)}${detailsOf(some)}`;
  });
}

/** Undefined unless all objects have only got the same number of replicas. */
function scalingText(effects: readonly ChangeEffect[]): string | undefined {
  const scalings = effects.map(({ fields, highlights }) =>
    fields.join() === "spec.replicas" ? highlights[0] : undefined,
  );
  const [first] = scalings;
  if (first?.to === undefined || scalings.some((each) => each?.to !== first.to)) return undefined;
  const isAlike = first.from !== undefined && scalings.every((each) => each?.from === first.from);
  return `scaled ${namesOf(effects, "object")}${isAlike ? ` from ${first.from}` : ""} to ${first.to}`;
}

/** Such as `upgraded release shop to revision 7`; empty without a record. Encryption hides a record's states. */
function releaseText(records: readonly ChangeEffect[], isOfHelm: boolean): string {
  const created = records.findLast(({ existed }) => !existed);
  const record = created ?? records[0];
  const [, label = "", version] = HELM_RELEASE.exec(record?.label ?? "") ?? [];
  if (record === undefined) return "";
  const release = `release ${text(label)}`;
  const hasState = (state: string): boolean => records.some((it) => it.helmStates.includes(state));
  const failure = record.helmStates.at(-1) === "failed" ? " (failed)" : "";
  // An undo or a person can write records too.
  if (!isOfHelm) return `${verbOf(record)} the record of ${release}, revision ${version}`;
  if (created === undefined)
    return `${hasState("uninstalling") || !record.exists ? "uninstalled" : "updated"} ${release}${failure}`;
  if (version === "1" || hasState("pending-install")) return `installed ${release}${failure}`;
  if (created.helmStates.includes("pending-rollback"))
    return `rolled back ${release} as revision ${version}${failure}`;
  return `${created.isEncrypted ? "deployed" : "upgraded"} ${release} to revision ${version}${failure}`;
}

function namesOf(effects: readonly ChangeEffect[], noun: string): string {
  if (effects.length <= NAMED_MAX)
    return effects.map(({ kind, label }) => text(`${kind} ${label}`.trim())).join(" and ");
  const [kind, other] = new Set(effects.map((effect) => effect.kind));
  return counted(effects.length, kind && other === undefined && !kind.endsWith("s") ? kind : noun);
}

function detailsOf(effects: readonly ChangeEffect[]): string {
  const texts = highlightTexts(effects, ["image", "replicas", "label"]);
  const paths = effects.flatMap((effect) =>
    texts.length > 0 ? otherFields(effect) : effect.fields,
  );
  const fields = [...new Set(paths)].map(shortField);
  if (texts.length + fields.length === 0) return "";
  if (texts.length === 0 && fields.length > NAMED_MAX)
    return ` (${counted(fields.length, "field")})`;
  const fits = texts.length + fields.length <= NAMED_MAX;
  return ` (${fits ? [...texts, ...fields].join(", ") : shortList(texts, fields.length)})`;
}

function otherFields({ fields }: ChangeEffect): string[] {
  return fields.filter((field) => !HIGHLIGHTED_FIELD.test(field));
}

function shortList(texts: readonly string[], further: number): string {
  const more = Math.max(texts.length - NAMED_MAX, 0) + further;
  return [...texts.slice(0, NAMED_MAX), ...(more > 0 ? [counted(more, "more field")] : [])].join(
    ", ",
  );
}

function highlightTexts(effects: readonly ChangeEffect[], topics: readonly Highlight["topic"][]) {
  const all = effects.flatMap(({ highlights }) => highlights);
  const wanted = topics.flatMap((topic) => all.filter((each) => each.topic === topic));
  return [...new Set(wanted.map(highlightText))];
}

function highlightText({ topic, name, from, to }: Highlight): string {
  const subject = topic === "label" ? `label ${name}` : topic;
  if (to === undefined) return `${topic === "image" ? `image ${from}` : subject} removed`;
  if (from === undefined) return topic === "label" ? `${subject}=${to}` : `${subject} ${to} added`;
  if (topic !== "image") return `${subject} ${from} → ${to}`;
  // The registry and the path are long, and say nothing if they stay.
  const folder = sharedFolder([from, to]).length;
  return `image ${from.slice(folder)} → ${to.slice(folder)}`;
}

function shortField(path: string): string {
  return path
    .replace(/^metadata\.(label|annotation)s\./, "$1 ")
    .replace(/^spec\.(.*template\.spec\.)?/, "");
}
