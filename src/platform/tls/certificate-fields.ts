// SPDX-License-Identifier: Apache-2.0
//
// The fields of a certificate that decide about a chain and that `node:crypto` does not expose.

import { isAscii } from "node:buffer";
import type { X509Certificate } from "node:crypto";
import {
  contentOf,
  countOf,
  DerError,
  idOf,
  itemsOf,
  onlyValueIn,
  TAG_NUMBER,
  Tag,
  type Value,
} from "./der.ts";
import { type SignatureAlgorithm, signatureAlgorithmOf } from "./signature-algorithm.ts";

/** The extensions that may be critical. */
export const EXTENSIONS = {
  keyUsage: "2.5.29.15",
  alternativeNames: "2.5.29.17",
  basicConstraints: "2.5.29.19",
  nameConstraints: "2.5.29.30",
  distributionPoints: "2.5.29.31",
  policies: "2.5.29.32",
  policyMappings: "2.5.29.33",
  policyConstraints: "2.5.29.36",
  extendedKeyUsage: "2.5.29.37",
  inhibitAnyPolicy: "2.5.29.54",
} as const;
const ANY_POLICY = "2.5.29.32.0";
/** `keyCertSign`, in the first byte of the key usage. */
const SIGNS_CERTIFICATES = 0x04;
/** The value of the version field, which counts from 0. */
const VERSION_3 = 2;

export type NameKind = "email" | "dns" | "uri" | "ip";
/** By their tags. Go ignores all other kinds of names. */
export const NAME_KINDS: Readonly<Record<number, NameKind>> = {
  1: "email",
  2: "dns",
  6: "uri",
  7: "ip",
};

export interface GeneralName {
  readonly kind: NameKind | "other";
  readonly bytes: Buffer;
}

export interface NameConstraints {
  readonly permitted: readonly GeneralName[];
  readonly excluded: readonly GeneralName[];
}

export interface CertificateFields {
  /** The content of the encoded name. */
  readonly subject: Buffer;
  readonly issuer: Buffer;
  readonly signature: SignatureAlgorithm;
  /** Earlier versions cannot mark a CA. */
  readonly isVersion3: boolean;
  readonly isCa: boolean;
  /** How many CAs may follow this one. */
  readonly pathLengthMax: number;
  readonly maySign: boolean;
  /** Extended key usages; empty for any. */
  readonly usages: readonly string[];
  readonly names: readonly GeneralName[];
  readonly constraints: NameConstraints | undefined;
  /** Whether the validity of a chain depends on its certificate policies. */
  readonly needsPolicies: boolean;
  /** The ID of a critical extension that cannot be evaluated. */
  readonly unknownCritical: string | undefined;
}

const parsed = new WeakMap<X509Certificate, CertificateFields>();

/** @throws {DerError} if the certificate is malformed */
export function fieldsOf(certificate: X509Certificate): CertificateFields {
  const fields = parsed.get(certificate) ?? parseFields(certificate.raw);
  parsed.set(certificate, fields);
  return fields;
}

/** @throws {DerError} */
export function parseFields(certificate: Buffer): CertificateFields {
  const [signed, algorithm] = itemsOf(onlyValueIn(certificate));
  const body = itemsOf(signed);
  const version = body[0]?.tag === Tag.constructed ? body.shift() : undefined;
  const [_serial, _algorithm, issuer, _validity, subject, _key, ...optional] = body;
  const list = optional.find(({ tag }) => tag === Tag.constructed + 3);
  const extensions = list === undefined ? [] : itemsOf(onlyValueIn(list.content)).map(extensionOf);
  const values = new Map(extensions.map(({ id, value }) => [id, value]));
  if (values.size < extensions.length) throw new DerError("an extension occurs twice");
  const read = <T>(id: string, convert: (value: Value) => T): T | undefined => {
    const bytes = values.get(id);
    return bytes && convert(onlyValueIn(bytes));
  };
  const names = read(EXTENSIONS.alternativeNames, (each) => itemsOf(each).map(nameOf)) ?? [];
  const constraints = read(EXTENSIONS.nameConstraints, constraintsOf);
  const subtrees = [...(constraints?.permitted ?? []), ...(constraints?.excluded ?? [])];
  const known = new Set<string>(Object.values(EXTENSIONS));
  if (names.every(({ kind }) => kind === "other")) known.delete(EXTENSIONS.alternativeNames);
  if (subtrees.some(({ kind }) => kind === "other")) known.delete(EXTENSIONS.nameConstraints);
  const mapped = read(EXTENSIONS.policyMappings, (each) => itemsOf(each).flatMap(idsOf)) ?? [];
  const policyRules = read(EXTENSIONS.policyConstraints, itemsOf) ?? [];
  return {
    subject: contentOf(subject, Tag.sequence),
    issuer: contentOf(issuer, Tag.sequence),
    signature: signatureAlgorithmOf(algorithm),
    isVersion3: version !== undefined && countOf(onlyValueIn(version.content)) === VERSION_3,
    ...basicConstraintsOf(read(EXTENSIONS.basicConstraints, itemsOf) ?? []),
    maySign: read(EXTENSIONS.keyUsage, allowsSigning) ?? true,
    usages: read(EXTENSIONS.extendedKeyUsage, idsOf) ?? [],
    names,
    constraints,
    needsPolicies: mapped.includes(ANY_POLICY) || policyRules.some((rule) => numberOf(rule) === 0),
    unknownCritical: extensions.find(({ isCritical, id }) => isCritical && !known.has(id))?.id,
  };
}

export function extensionOf(extension: Value): { id: string; isCritical: boolean; value: Buffer } {
  const [id, ...rest] = itemsOf(extension);
  return {
    id: idOf(id),
    isCritical: isTrue(rest[0]),
    value: contentOf(rest.at(-1), Tag.octetString),
  };
}

function isTrue(value: Value | undefined): boolean {
  return value?.tag === Tag.boolean && value.content.some((byte) => byte !== 0);
}

function basicConstraintsOf(items: readonly Value[]): { isCa: boolean; pathLengthMax: number } {
  const length = items.find(({ tag }) => tag === Tag.integer);
  return {
    isCa: isTrue(items[0]),
    pathLengthMax: length === undefined ? Number.POSITIVE_INFINITY : countOf(length),
  };
}

/** As in Go, a key usage without any bit restricts nothing. */
function allowsSigning(value: Value): boolean {
  const bits = contentOf(value, Tag.bitString).subarray(1);
  return bits.every((byte) => byte === 0) || ((bits[0] ?? 0) & SIGNS_CERTIFICATES) !== 0;
}

function constraintsOf(value: Value): NameConstraints {
  const lists = itemsOf(value);
  const subtrees = (number: number): GeneralName[] =>
    lists
      .filter((list) => numberOf(list) === number)
      .flatMap((list) => itemsOf(list, Tag.constructed + number))
      .map((subtree) => nameOf(itemsOf(subtree)[0]));
  const [permitted, excluded] = [subtrees(0), subtrees(1)];
  const isKnown = lists.every((list) => numberOf(list) === 0 || numberOf(list) === 1);
  if (!isKnown || permitted.length + excluded.length === 0) {
    throw new DerError("invalid name constraints");
  }
  return { permitted, excluded };
}

function nameOf(value: Value | undefined): GeneralName {
  const number = value && numberOf(value);
  if (value === undefined || number === undefined) throw new DerError("invalid name");
  const kind = NAME_KINDS[number] ?? "other";
  if (kind === "other") return { kind, bytes: value.content };
  const bytes = contentOf(value, Tag.primitive + number);
  if (kind !== "ip" && !isAscii(bytes)) throw new DerError("a name is not ASCII");
  return { kind, bytes };
}

function idsOf(list: Value): string[] {
  return itemsOf(list).map(idOf);
}

/** The number of a context-specific tag; undefined for any other tag. */
function numberOf({ tag }: Value): number | undefined {
  const kind = tag & ~TAG_NUMBER;
  return kind === Tag.primitive || kind === Tag.constructed ? tag & TAG_NUMBER : undefined;
}
