// SPDX-License-Identifier: Apache-2.0
//
// The fields of a certificate that decide about a chain and that `node:crypto` does not expose.

import type { X509Certificate } from "node:crypto";
import type { AsnType } from "asn1js";
import { asn1Library, x509Library } from "./x509-library.ts";

const EXTENSIONS = {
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
const CONTEXT_CLASS = 3;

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
  /** DER. */
  readonly subject: Buffer;
  readonly issuer: Buffer;
  readonly signature: { name?: string; hash?: { name?: string }; saltLength?: number };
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

/** @throws {Error} if the certificate is malformed */
export function fieldsOf(certificate: X509Certificate): CertificateFields {
  const fields = parsed.get(certificate) ?? parse(certificate);
  parsed.set(certificate, fields);
  return fields;
}

function parse({ raw }: X509Certificate): CertificateFields {
  // The library's classes for extensions drop or reject the kinds of names that they do not know.
  class Certificate extends x509Library().X509Certificate {
    readonly body = this.asn.tbsCertificate;
  }
  const { body, subjectName, issuerName, signatureAlgorithm } = new Certificate(
    new Uint8Array(raw),
  );
  const isVersion3 = body.version === 2;
  const extensions = [...(body.extensions ?? [])];
  const values = new Map(extensions.map(({ extnID, extnValue }) => [extnID, extnValue.buffer]));
  if (values.size < extensions.length) throw new Error("an extension occurs twice");
  const read = <T>(id: string, convert: (value: AsnType) => T): T | undefined => {
    const bytes = values.get(id);
    return bytes && convert(decode(bytes));
  };
  const names = read(EXTENSIONS.alternativeNames, (list) => itemsOf(list).map(nameOf)) ?? [];
  const constraints = read(EXTENSIONS.nameConstraints, constraintsOf);
  const subtrees = [...(constraints?.permitted ?? []), ...(constraints?.excluded ?? [])];
  const known = new Set<string>(Object.values(EXTENSIONS));
  if (names.every(({ kind }) => kind === "other")) known.delete(EXTENSIONS.alternativeNames);
  if (subtrees.some(({ kind }) => kind === "other")) known.delete(EXTENSIONS.nameConstraints);
  const mapped = read(EXTENSIONS.policyMappings, (list) => itemsOf(list).flatMap(idsOf)) ?? [];
  const policyRules = read(EXTENSIONS.policyConstraints, itemsOf) ?? [];
  return {
    subject: Buffer.from(subjectName.toArrayBuffer()),
    issuer: Buffer.from(issuerName.toArrayBuffer()),
    signature: signatureAlgorithm,
    isVersion3,
    ...basicConstraintsOf(read(EXTENSIONS.basicConstraints, itemsOf) ?? []),
    maySign: read(EXTENSIONS.keyUsage, allowsSigning) ?? true,
    usages: read(EXTENSIONS.extendedKeyUsage, idsOf) ?? [],
    names,
    constraints,
    needsPolicies: mapped.includes(ANY_POLICY) || policyRules.some((rule) => hasTag(rule, 0)),
    unknownCritical: extensions.find(({ critical, extnID }) => critical && !known.has(extnID))
      ?.extnID,
  };
}

function basicConstraintsOf(items: readonly AsnType[]): { isCa: boolean; pathLengthMax: number } {
  const asn1 = asn1Library();
  const [flag] = items;
  const length = items.find((item) => item instanceof asn1.Integer)?.toBigInt();
  if (length !== undefined && length < 0n) throw new Error("the path length is negative");
  return {
    isCa: flag instanceof asn1.Boolean && flag.getValue(),
    pathLengthMax: length === undefined ? Number.POSITIVE_INFINITY : Number(length),
  };
}

/** As in Go, a key usage without any bit restricts nothing. */
function allowsSigning(value: AsnType): boolean {
  if (!(value instanceof asn1Library().BitString)) throw new Error("invalid key usage");
  const bits = contentOf(value).subarray(1);
  return bits.every((byte) => byte === 0) || ((bits[0] ?? 0) & SIGNS_CERTIFICATES) !== 0;
}

function constraintsOf(value: AsnType): NameConstraints {
  const lists = itemsOf(value);
  const subtrees = (tag: number): GeneralName[] =>
    lists
      .filter((list) => hasTag(list, tag))
      .flatMap(itemsOf)
      .map((subtree) => nameOf(itemsOf(subtree)[0]));
  const [permitted, excluded] = [subtrees(0), subtrees(1)];
  const isKnown = lists.every((list) => hasTag(list, 0) || hasTag(list, 1));
  if (!isKnown || permitted.length + excluded.length === 0) {
    throw new Error("invalid name constraints");
  }
  return { permitted, excluded };
}

function nameOf(value: AsnType | undefined): GeneralName {
  if (value?.idBlock.tagClass !== CONTEXT_CLASS) throw new Error("invalid name");
  const kind = NAME_KINDS[value.idBlock.tagNumber] ?? "other";
  const bytes = contentOf(value);
  const isText = kind !== "ip" && kind !== "other";
  if (kind !== "other" && value.idBlock.isConstructed) throw new Error("invalid name");
  if (isText && bytes.some((byte) => byte > 0x7f)) throw new Error("a name is not ASCII");
  return { kind, bytes };
}

function decode(bytes: ArrayBuffer): AsnType {
  const { offset, result } = asn1Library().fromBER(bytes);
  if (offset !== bytes.byteLength) throw new Error("an extension is not valid DER");
  return result;
}

function itemsOf(value: AsnType): AsnType[] {
  if (!(value instanceof asn1Library().Constructed)) throw new Error("expected a sequence");
  return value.valueBlock.value;
}

function idsOf(list: AsnType): string[] {
  return itemsOf(list).map((item) => {
    if (!(item instanceof asn1Library().ObjectIdentifier)) throw new Error("expected an ID");
    return item.getValue();
  });
}

function hasTag({ idBlock }: AsnType, tag: number): boolean {
  return idBlock.tagClass === CONTEXT_CLASS && idBlock.tagNumber === tag;
}

function contentOf({ valueBeforeDecodeView, idBlock, lenBlock }: AsnType): Buffer {
  return Buffer.from(valueBeforeDecodeView.subarray(idBlock.blockLength + lenBlock.blockLength));
}
