// SPDX-License-Identifier: Apache-2.0
//
// What one write of kube-apiserver has done to an object, and who has asked for it.

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { exactJson } from "../../base/exact-json.ts";
import { addressOf, kindOf } from "../../kubernetes/kinds.ts";
import { HELM_RELEASE, locate, type ObjectPlace } from "../../kubernetes/object-key.ts";
import { differingFields } from "../../kubernetes/revert-fields.ts";
import { isOpaqueObject, type Manager, StoredObject } from "../../kubernetes/stored-object.ts";
import type { Requester } from "./audit-index.ts";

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
  /** The grouping adds this, from audit logs. */
  readonly requester?: Requester | undefined;
}

/** A delete leaves no record of its author, and nor does an edit that only removes fields. */
export const DELETE = "(delete)";
export const UNKNOWN = "(unknown)";
/** An undo, or another write that has bypassed the API server. */
export const DIRECT = "(direct)";
export const HELM = "helm";

/** An object that appears this long after its creation time has been written directly. */
const CREATION_MS_MAX = 60_000;

export interface ObjectWrite extends Write {
  /** Undefined if the value is encrypted. For a delete, it is the deleted object. */
  readonly object: StoredObject | undefined;
  /** The version before an edit, if it can be decoded. */
  readonly old: StoredObject | undefined;
  readonly kind: string;
  readonly label: string;
  readonly namespace: string;
  /** The start of a termination counts as the delete, and `ending` is each later write. */
  readonly action: "created" | "changed" | "deleted" | "ending" | "status";
  readonly fields: readonly string[];
  /** The field manager that the write has recorded; undefined if it has recorded none. */
  readonly manager: string | undefined;
  /** The manager, or one of the constants above. Every run of Helm is `HELM`, whatever its manager. */
  readonly author: string;
  /** The second in which the API server has recorded the author; 0 without that. */
  readonly recordedMs: number;
  /** The Helm release of a record or of a marked object, as NAMESPACE/NAME. */
  readonly release: string | undefined;
  readonly isHelmRecord: boolean;
  readonly isHook: boolean;
  /** Whether it has removed recorded fields, and left no record of its own author. */
  readonly isRemoval: boolean;
}

/** The decoded versions before and after a write. Each is undefined if it is absent or encrypted. */
interface Versions {
  readonly old: StoredObject | undefined;
  readonly now: StoredObject | undefined;
  readonly fields: readonly string[];
  /** The entry of `managedFields` that the write has recorded. */
  readonly entry: Manager | undefined;
}

/** Undefined for a key that is no object of Kubernetes. */
export function objectWrite(write: Write, nowMs: number): ObjectWrite | undefined {
  const { name, before, after } = write;
  const place = locate(name);
  const value = (after ?? before)?.value;
  if (place === undefined || value === undefined) return undefined;
  const versions = versionsOf(write);
  const { old, now, fields, entry } = versions;
  const object = after ? now : old;
  if (object === undefined && !isOpaqueObject(name, value)) return undefined;
  const action = actionOf(write, versions);
  const recorded = action === "deleted" ? undefined : entry;
  const manager = recorded?.manager?.replace(/^Helm$/, HELM);
  const isHelmRecord = HELM_RELEASE.test(place.name);
  const author = isDirect(write, action, versions, nowMs)
    ? DIRECT
    : authorOf(action, manager, isHelmRecord);
  return {
    ...write,
    object,
    old,
    kind: object?.kind ?? encryptedKind(name) ?? place.type,
    label: place.name,
    namespace: place.namespace,
    action,
    fields,
    manager,
    author,
    recordedMs: Date.parse(recorded?.time ?? "") || 0,
    release: releaseOf(place, object),
    isHelmRecord,
    isHook: object?.metadata.annotations?.["helm.sh/hook"] !== undefined,
    isRemoval: author === UNKNOWN && recordedSize(now) < recordedSize(old),
  };
}

function encryptedKind(name: string): string | undefined {
  const address = addressOf(name);
  return address && kindOf(address);
}

function versionsOf({ name, before, after }: Write): Versions {
  const old = StoredObject.of(name, before?.value);
  const now = StoredObject.of(name, after?.value);
  const fields = old && now ? differingFields(old.root, now.root) : [];
  return { old, now, fields, entry: now && entryOf(old, now, fields) };
}

function actionOf({ before, after }: Write, versions: Versions): ObjectWrite["action"] {
  const { old, now, fields, entry } = versions;
  if (old?.isTerminating) return after === undefined || now?.isTerminating ? "ending" : "created";
  if (after === undefined || now?.isTerminating) return "deleted";
  if (before === undefined) return "created";
  const isStatus = fields.length === 0 || entry?.subresource === "status";
  return old && now && isStatus ? "status" : "changed";
}

function authorOf(action: string, manager: string | undefined, isHelmRecord: boolean): string {
  if (action === "deleted") return DELETE;
  return isHelmRecord ? HELM : (manager ?? UNKNOWN);
}

/** The API server ends no termination, creates no old object, and brings back no old entry of a manager. */
function isDirect({ before }: Write, action: string, versions: Versions, nowMs: number): boolean {
  const { old, now, entry } = versions;
  if (action === "created") {
    const createdMs = Date.parse(now?.metadata.creationTimestamp ?? "");
    return before !== undefined || nowMs - createdMs > CREATION_MS_MAX;
  }
  if (action !== "changed" || entry !== undefined) return false;
  const earlier = entriesOf(old);
  return entriesOf(now).some((each) => {
    const twin = twinOf(each, earlier);
    const isOther = twin === undefined || each.time !== twin.time || size(each) > size(twin);
    return isOther && isOutdated(each, earlier);
  });
}

/** Undefined for an object without Helm's mark, such as a hook or an encrypted one. */
function releaseOf(place: ObjectPlace, object: StoredObject | undefined): string | undefined {
  const recorded = HELM_RELEASE.exec(place.name)?.[1];
  if (recorded !== undefined) return `${place.namespace}/${recorded}`;
  const annotations = object?.metadata.annotations;
  const name = annotations?.["meta.helm.sh/release-name"];
  return name && `${annotations?.["meta.helm.sh/release-namespace"]}/${name}`;
}

const entriesOf = (object: StoredObject | undefined) => object?.metadata.managedFields ?? [];
const size = (entry: Manager): number => exactJson(entry.fieldsV1 ?? {}).length;

function recordedSize(object: StoredObject | undefined): number {
  return entriesOf(object).reduce((sum, entry) => sum + size(entry), 0);
}

function twinOf(entry: Manager, earlier: readonly Manager[]): Manager | undefined {
  return earlier.find(
    ({ manager, operation, subresource }) =>
      manager === entry.manager &&
      operation === entry.operation &&
      subresource === entry.subresource,
  );
}

/** The API server would have given the entry the present time. */
function isOutdated({ time = "" }: Manager, earlier: readonly Manager[]): boolean {
  return time !== "" && earlier.some((other) => (other.time ?? "") > time);
}

/** The entry of `managedFields` that a write has added, renewed or extended. */
function entryOf(old: StoredObject | undefined, now: StoredObject, fields: readonly string[]) {
  const [entries, earlier] = [entriesOf(now), entriesOf(old)];
  const renewed = entries.filter((entry) => {
    const twin = twinOf(entry, earlier);
    const [time = "", twinTime = ""] = [entry.time, twin?.time];
    if (twin !== undefined && time > twinTime) return true;
    if (isOutdated(entry, earlier)) return false;
    return twin === undefined || (time === twinTime && size(entry) > size(twin));
  });
  const rank = ({ subresource, time }: Manager): string =>
    `${+(subresource !== "status")}${time ?? ""}`;
  const [latest] = renewed.sort((a, b) => (rank(a) < rank(b) ? 1 : -1));
  // The entry of a scaling has no time, so a second one leaves it as it is.
  const isScaling = fields.join() === "spec.replicas";
  return latest ?? entries.find(({ subresource }) => isScaling && subresource === "scale");
}
