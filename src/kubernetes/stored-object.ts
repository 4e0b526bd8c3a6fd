// SPDX-License-Identifier: Apache-2.0

import { binaryString, bytesOf } from "../base/binary-string.ts";
import { uncompressed } from "./compression.ts";
import { decodeKubernetes, isStoredByKubernetes, objectRows } from "./decode.ts";
import { JsonPart } from "./json-parts.ts";
import { scopeOf } from "./object-key.ts";
import { type Part, type Scalar, withValue } from "./part.ts";
import { envelopeOf, messagePart } from "./protobuf-parts.ts";

export const PROTOBUF = "k8s\0";

/** The functions that compare and merge objects are recursive. */
const DEPTH_MAX = 200;

export interface OwnerReference {
  readonly uid?: string;
  readonly controller?: boolean;
}

export interface Manager {
  readonly manager?: string;
  readonly operation?: string;
  readonly subresource?: string;
  readonly time?: string;
  readonly fieldsV1?: unknown;
}

export interface Metadata {
  readonly name?: string;
  readonly generateName?: string;
  readonly uid?: string;
  readonly generation?: number;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly finalizers?: readonly string[];
  readonly ownerReferences?: readonly OwnerReference[];
  readonly managedFields?: readonly Manager[];
}

/** The fields that recovery looks at, in the kinds that have them. */
export interface Spec {
  readonly type?: string;
  readonly clusterIPs?: readonly string[];
  readonly ports?: readonly { readonly nodePort?: number }[];
  readonly healthCheckNodePort?: number;
  readonly nodeName?: string;
  readonly terminationGracePeriodSeconds?: number;
  readonly volumeName?: string;
  readonly claimRef?: Readonly<Partial<Record<"uid" | "namespace" | "name", string>>>;
  readonly persistentVolumeReclaimPolicy?: string;
  readonly replicas?: number;
  readonly persistentVolumeClaimRetentionPolicy?: { readonly whenScaled?: string };
  readonly renewTime?: string;
  readonly holderIdentity?: string;
  readonly parentRef?: { readonly namespace?: string; readonly name?: string };
  readonly suspend?: boolean;
  readonly syncPolicy?: { readonly automated?: { readonly enabled?: boolean } };
  readonly versions?: readonly { readonly name?: string; readonly schema?: Spec["validation"] }[];
  /** A definition stores a schema here if all its versions have it. */
  readonly validation?: { readonly openAPIV3Schema?: Schema };
}

export interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly "x-kubernetes-list-map-keys"?: readonly string[];
  readonly "x-kubernetes-validations"?: readonly { readonly rule?: string }[];
}

export interface Status {
  readonly phase?: string;
  readonly storedVersions?: readonly string[];
}

/** A value that kube-apiserver has stored, and that can be decoded. */
export class StoredObject {
  /** Without compression. */
  readonly value: Uint8Array;
  readonly kind: string;
  readonly apiVersion: string;
  readonly metadata: Metadata & { readonly uid: string };
  readonly spec: Spec;
  readonly decoded: Readonly<Record<string, unknown>>;
  #root: Part | undefined;

  private constructor(value: Uint8Array, decoded: Readonly<Record<string, unknown>>) {
    this.value = value;
    this.decoded = decoded;
    this.kind = String(decoded["kind"]);
    this.apiVersion = String(decoded["apiVersion"]);
    this.metadata = decoded["metadata"] as StoredObject["metadata"];
    this.spec = (decoded["spec"] ?? {}) as Spec;
  }

  /**
   * Undefined for any other value, also an encrypted one.
   * @param name the key, as a binary string
   */
  static of(name: string, value: Uint8Array | undefined): StoredObject | undefined {
    if (value === undefined || scopeOf(name) === undefined) return undefined;
    const plain = uncompressed(value);
    const decoded = decodeKubernetes(plain);
    return hasIdentity(decoded) && isWellFormed(decoded)
      ? new StoredObject(plain, decoded)
      : undefined;
  }

  get status(): Status {
    return this.decoded["status"] ?? {};
  }

  get isTerminating(): boolean {
    return Boolean(this.metadata.deletionTimestamp);
  }

  get owners(): string[] {
    return (this.metadata.ownerReferences ?? []).flatMap(({ uid }) => uid ?? []);
  }

  /** Whether a controller creates it again if it is missing. */
  get isControlled(): boolean {
    return this.metadata.ownerReferences?.some(({ controller }) => controller) ?? false;
  }

  /** An object in CBOR counts too. kube-apiserver reads both, so it is written as JSON. */
  get #isJson(): boolean {
    return this.value[0] !== PROTOBUF.charCodeAt(0);
  }

  /** Whether the parts of both can be compared. */
  hasEncodingOf(other: StoredObject): boolean {
    return this.#isJson === other.#isJson && this.apiVersion === other.apiVersion;
  }

  /** Whether it is of a kind of Kubernetes itself, and not a custom resource with that kind's name. */
  is(kind: string): boolean {
    return this.kind === kind && /^(v1|apps\/|batch\/|[^/]*\.k8s\.io\/)/.test(this.apiVersion);
  }

  get root(): Part {
    if (this.#isJson) this.#root ??= new JsonPart(this.decoded);
    else if (this.#root === undefined) {
      const { body, wrap } = envelopeOf(binaryString(this.value), PROTOBUF);
      this.#root = messagePart(body, "", objectRows(this.apiVersion, this.kind), wrap);
    }
    return this.#root;
  }

  /** The value to store for a root that was derived from this one. */
  encode(root: Part): Uint8Array {
    return this.#isJson ? Buffer.from(`${root.text}\n`) : bytesOf(root.text);
  }

  /** The value with other fields, by their paths. */
  with(values: Readonly<Record<string, Scalar>>, from = this.root): Uint8Array {
    const set = (root: Part, [path, value]: [string, Scalar]) =>
      withValue(root, path.split("."), value);
    return this.encode(Object.entries(values).reduce(set, from));
  }
}

type Decoded = Readonly<Record<string, unknown>>;

function hasIdentity(decoded: Decoded | undefined): decoded is Decoded {
  const { uid } = (decoded?.["metadata"] ?? {}) as Metadata;
  return typeof uid === "string" && typeof decoded?.["kind"] === "string";
}

function isWellFormed(decoded: Decoded): boolean {
  const { finalizers, ownerReferences, managedFields } = decoded["metadata"] as Metadata;
  const hasLists = [finalizers, ownerReferences, managedFields].every(
    (list) => list === undefined || (Array.isArray(list) && !list.includes(null)),
  );
  const isEntry = ({ manager = "", time }: Manager): boolean =>
    typeof manager === "string" && typeof (time ?? "") === "string";
  return hasLists && (managedFields ?? []).every(isEntry) && !isDeeper(decoded, DEPTH_MAX);
}

function isDeeper(part: unknown, depth: number): boolean {
  if (typeof part !== "object" || part === null) return false;
  return depth === 0 || Object.values(part).some((each) => isDeeper(each, depth - 1));
}

/** Whether a value that `StoredObject.of` rejects is an object nevertheless, such as an encrypted one. */
export function isOpaqueObject(name: string, value: Uint8Array): boolean {
  if (scopeOf(name) === undefined) return false;
  if (isStoredByKubernetes(value)) return true;
  const decoded = decodeKubernetes(value);
  return hasIdentity(decoded) && !isWellFormed(decoded);
}
