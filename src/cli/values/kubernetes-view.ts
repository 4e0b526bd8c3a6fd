// SPDX-License-Identifier: Apache-2.0
//
// The one rule for what people see of a Kubernetes object, in `top`, in differences and in searches.

import { binaryString } from "../../base/binary-string.ts";
import { decodeBytes } from "../../base/byte-text.ts";
import { isReadable } from "../../base/terminal-text.ts";
import { decodeKubernetes, isStoredByKubernetes } from "../../kubernetes/decode.ts";
import { LAST_APPLIED } from "../../kubernetes/manifest.ts";
import { Omission, objectLines } from "./object-lines.ts";

/** What the user has asked to see. */
export interface View {
  readonly showsSecrets: boolean;
  readonly showsManagedFields: boolean;
  /** Whether to fold the copy of the object that `kubectl apply` keeps in it. */
  readonly foldsLastApplied?: boolean;
}

/** The text in the place of a part that is not shown. `field` names the part within its value. */
export type Mask = (field: string, content: unknown) => string;

export const MANAGED_FIELDS = "managedFields";
const FOLDED = "(folded)";
export const usualMask: Mask = (field) => (field === MANAGED_FIELDS ? FOLDED : "(hidden)");

type Members = Record<string, unknown>;

/** Under the default prefixes of kube-apiserver and of OpenShift. */
const SECRET_KEY = /^\/(?:registry|kubernetes\.io)\/secrets\//;

/** The fields of a Secret and of its metadata that cannot have its data. */
const OPEN_FIELDS = new Set(["kind", "apiVersion", "metadata", "type", "immutable"]);
const OPEN_METADATA = new Set([
  ...["name", "generateName", "namespace", "selfLink", "uid", "resourceVersion", "generation"],
  ...["creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds"],
  ...["labels", "ownerReferences", "finalizers", MANAGED_FIELDS],
]);
/** The maps whose names are shown. `kubectl apply` and other tools keep a copy of the data in an annotation. */
const NAMED_MAPS = new Set(["data", "stringData", "annotations"]);

const isMembers = (value: unknown): value is Members => typeof value === "object" && value !== null;

/** The object in a value: protobuf, encrypted, or the JSON of a custom resource. */
export function kubernetesObject(value: Uint8Array, hasManagedFields = false): Members | undefined {
  if (isStoredByKubernetes(value)) return decodeKubernetes(value, !hasManagedFields);
  if (value[0] !== 0x7b) return undefined;
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
  const object = bytes.includes('"apiVersion"') ? decodeKubernetes(value) : undefined;
  return typeof object?.["kind"] === "string" && "apiVersion" in object ? object : undefined;
}

/** Whether a pair is a Secret: by its key, or under any prefix by its object. */
export function isSecret(key: Uint8Array, object: Members | undefined): boolean {
  return isSecretObject(object) || SECRET_KEY.test(binaryString(key.subarray(0, 24)));
}

function isSecretObject(object: Members | undefined): boolean {
  return object?.["kind"] === "Secret" && object["apiVersion"] === "v1";
}

/** The lines that people see of an object, or of a Secret that is none; undefined for other values. */
export function kubernetesLines(
  key: Uint8Array,
  value: Uint8Array,
  view: View,
  mask: Mask = usualMask,
): string[] | undefined {
  const object = kubernetesObject(value, view.showsManagedFields);
  const isKnown = isSecretObject(object) || object?.["encryptedByKubeApiserver"] !== undefined;
  if (!view.showsSecrets && !isKnown && isSecret(key, object)) return [mask("", value)];
  if (object === undefined) return undefined;
  const metadata = isMembers(object["metadata"]) ? object["metadata"] : {};
  if (!view.showsManagedFields && metadata[MANAGED_FIELDS] !== undefined)
    metadata[MANAGED_FIELDS] = new Omission(mask(MANAGED_FIELDS, metadata[MANAGED_FIELDS]));
  if (isSecretObject(object)) {
    if (view.showsSecrets) decodeData(object);
    else {
      hide(object, OPEN_FIELDS, mask);
      hide(metadata, OPEN_METADATA, mask);
    }
  }
  if (view.foldsLastApplied) foldLastApplied(metadata["annotations"]);
  try {
    return objectLines(object);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    // It is nested too deeply for the stack, and is shown as it is stored.
    return isSecret(key, object) && !view.showsSecrets ? [mask("", value)] : undefined;
  }
}

function foldLastApplied(annotations: unknown): void {
  if (isMembers(annotations) && typeof annotations[LAST_APPLIED] === "string")
    annotations[LAST_APPLIED] = new Omission(FOLDED);
}

/** Hides the values of all fields but the open ones. */
function hide(parent: Members, open: ReadonlySet<string>, mask: Mask): void {
  for (const [field, value] of Object.entries(parent)) {
    if (open.has(field)) continue;
    const hidden = (name: string, content: unknown) =>
      new Omission(mask(`${field}.${name}`, content));
    parent[field] =
      NAMED_MAPS.has(field) && isMembers(value)
        ? Object.fromEntries(Object.entries(value).map(([name, to]) => [name, hidden(name, to)]))
        : hidden("", value);
  }
}

/** Moves the data that is text from base64 to `stringData`, as one would write it in a manifest. */
function decodeData(secret: Members): void {
  const { data, stringData } = secret;
  if (!isMembers(data) || stringData !== undefined) return;
  const texts = Object.entries(data)
    .flatMap(([name, to]) =>
      typeof to === "string" ? [[name, decodeBytes(Buffer.from(to, "base64"))] as const] : [],
    )
    .filter(([, text]) => isReadable(text));
  for (const [name] of texts) delete data[name];
  if (texts.length > 0) secret["stringData"] = Object.fromEntries(texts);
  if (Object.keys(data).length === 0) delete secret["data"];
}
