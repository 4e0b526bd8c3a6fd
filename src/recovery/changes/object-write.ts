// SPDX-License-Identifier: Apache-2.0
//
// What one write of kube-apiserver has done to an object, and who has asked for it.

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { exactJson } from "../../base/exact-json.ts";
import { locate } from "../../kubernetes/object-key.ts";
import { differingFields } from "../../kubernetes/revert-fields.ts";
import { isOpaqueObject, type Manager, StoredObject } from "../../kubernetes/stored-object.ts";

/** A write of one key. */
export interface Write {
  readonly revision: number;
  /** The key, as a binary string. */
  readonly name: string;
  readonly before: KeyValue | undefined;
  /** Undefined for a delete. */
  readonly after: KeyValue | undefined;
  /** 0 if it is not known. */
  readonly timeMs: number;
}

/** A delete leaves no record of its author, and nor does an edit that only removes fields. */
export const DELETE = "(delete)";
export const UNKNOWN = "(unknown)";
/** An undo, or another write that has bypassed the API server. */
export const DIRECT = "(direct)";
export const HELM = "helm";

/** The name of a release's record, with the release and its revision. */
export const HELM_RELEASE = /^sh\.helm\.release\.v1\.(.*)\.v(\d+)$/;
/** An object that appears this long after its creation time has been written directly. */
const CREATION_MS_MAX = 60_000;

export interface ObjectWrite extends Write {
  /** Undefined if the value is encrypted. For a delete, it is the deleted object. */
  readonly object: StoredObject | undefined;
  readonly kind: string;
  readonly label: string;
  readonly namespace: string;
  /** The start of a termination counts as the delete, and `ending` is each later write. */
  readonly action: "created" | "changed" | "deleted" | "ending" | "status";
  readonly fields: readonly string[];
  readonly author: string;
  /** The second in which the API server has recorded the author; 0 without that. */
  readonly recordedMs: number;
  readonly isHelmRelease: boolean;
  /** Whether it has removed recorded fields, and left no record of its own author. */
  readonly isRemoval: boolean;
}

/** Undefined for a key that is no object of Kubernetes. */
export function objectWrite(write: Write, nowMs: number): ObjectWrite | undefined {
  const { name, before, after } = write;
  const [old, now] = [before, after].map((kv) => StoredObject.of(name, kv?.value));
  const [place, { value } = { value: undefined }] = [locate(name), after ?? before];
  const object = after ? now : old;
  if (place === undefined || value === undefined) return undefined;
  if (object === undefined && !isOpaqueObject(name, value)) return undefined;
  const fields = old && now ? differingFields(old.root, now.root) : [];
  const manager = now && managerOf(old, now, fields);
  const action = actionOf(write, old, now, fields, manager);
  const isHelmRelease = HELM_RELEASE.test(place.name);
  const createdMs = Date.parse(now?.metadata.creationTimestamp ?? "");
  const isDirect =
    action === "created" && (before !== undefined || nowMs - createdMs > CREATION_MS_MAX);
  const named = manager?.manager?.replace(/^Helm$/, HELM) ?? UNKNOWN;
  const author = isDirect ? DIRECT : isHelmRelease ? HELM : action === "deleted" ? DELETE : named;
  const recordedMs = (action !== "deleted" && Date.parse(manager?.time ?? "")) || 0;
  const { namespace, name: label } = place;
  const kind = object?.kind ?? place.type;
  return {
    ...write,
    object,
    kind,
    label,
    namespace,
    action,
    fields,
    author,
    recordedMs,
    isHelmRelease,
    isRemoval: author === UNKNOWN && recordedSize(now) < recordedSize(old),
  };
}

const size = (entry: Manager): number => exactJson(entry.fieldsV1 ?? {}).length;

function recordedSize(object: StoredObject | undefined): number {
  return (object?.metadata.managedFields ?? []).reduce((sum, entry) => sum + size(entry), 0);
}

function actionOf(
  { before, after }: Write,
  old: StoredObject | undefined,
  now: StoredObject | undefined,
  fields: readonly string[],
  manager: Manager | undefined,
): ObjectWrite["action"] {
  if (old?.isTerminating) return after === undefined || now?.isTerminating ? "ending" : "created";
  if (after === undefined || now?.isTerminating) return "deleted";
  if (before === undefined) return "created";
  return old && now && (fields.length === 0 || manager?.subresource === "status")
    ? "status"
    : "changed";
}

/** The entry of `managedFields` that this write has added, renewed or extended. */
function managerOf(old: StoredObject | undefined, now: StoredObject, fields: readonly string[]) {
  const entries = now.metadata.managedFields ?? [];
  const earlier = old?.metadata.managedFields ?? [];
  const renewed = entries.filter((entry) => {
    const twin = earlier.find(
      ({ manager, operation, subresource }) =>
        manager === entry.manager &&
        operation === entry.operation &&
        subresource === entry.subresource,
    );
    const [time = "", twinTime = ""] = [entry.time, twin?.time];
    if (twin !== undefined && time > twinTime) return true;
    // An undo brings back an old entry, but the API server would have given it the present time.
    if (time !== "" && earlier.some((other) => (other.time ?? "") > time)) return false;
    return twin === undefined || (time === twinTime && size(entry) > size(twin));
  });
  const rank = ({ subresource, time }: Manager): string =>
    `${+(subresource !== "status")}${time ?? ""}`;
  const [latest] = renewed.sort((a, b) => (rank(a) < rank(b) ? 1 : -1));
  // The entry of a scaling has no time, so a second one leaves it as it is.
  const isScaling = fields.join() === "spec.replicas";
  return latest ?? entries.find(({ subresource }) => isScaling && subresource === "scale");
}
