// SPDX-License-Identifier: Apache-2.0
//
// The syntax of a certificate (RFC 5280, 4.1), as a grammar of rules. `certificate-fields.ts` skips what
// it does not need, whereas Go rejects a certificate for any malformed field.

import { isAscii, isUtf8 } from "node:buffer";
import { isIP } from "node:net";
import { EXTENSIONS, extensionOf, NAME_KINDS } from "./certificate-fields.ts";
import {
  DerError,
  idNumbers,
  idOf,
  isNegative,
  itemsOf,
  onlyValueIn,
  Tag,
  type Value,
  valuesIn,
} from "./der.ts";
import { isValidSubtree } from "./name-constraints.ts";
import { ED25519, RSA_PSS } from "./signature-algorithm.ts";

type Rule = ((value: Value) => boolean) & { readonly isOptional?: boolean };

const { primitive: PRIMITIVE, constructed: CONSTRUCTED } = Tag;
const RSA = "1.2.840.113549.1.1.1";
const ELLIPTIC_CURVE = "1.2.840.10045.2.1";
const SUBJECT_KEY_ID = "2.5.29.14";
const AUTHORITY_KEY_ID = "2.5.29.35";
const AUTHORITY_ACCESS = "1.3.6.1.5.5.7.1.1";
/** Go limits each number of an ID to 31 bits, except in the ID of a policy. */
const ID_NUMBER_MAX = 2n ** 31n - 1n;
const COUNT_BYTES_MAX = 8;
const UNCOMPRESSED_POINT = 4;

/** @throws {DerError} also for a length that is not in its shortest form */
function strictValuesIn(bytes: Buffer): Value[] {
  const values = valuesIn(bytes);
  if (values.every(({ isShortest }) => isShortest)) return values;
  throw new DerError("a length is not in its shortest form");
}

const any: Rule = () => true;
const optional = (rule: Rule): Rule => Object.assign(rule.bind(null), { isOptional: true });
const oneOf =
  (...rules: Rule[]): Rule =>
  (value) =>
    rules.some((rule) => rule(value));
const tagged =
  (tag: number, isValid: (content: Buffer) => boolean = () => true): Rule =>
  (value) =>
    value.tag === tag && isValid(value.content);
const inText = (tag: number, pattern: RegExp): Rule =>
  tagged(tag, (content) => pattern.test(content.toString("latin1")));
const listOf = (rule: Rule, tag: number = Tag.sequence): Rule =>
  tagged(tag, (content) => strictValuesIn(content).every(rule));
const fields = (rules: readonly Rule[], tag: number = Tag.sequence): Rule =>
  tagged(tag, (content) => consistsOf(content, rules));

function consistsOf(bytes: Buffer, rules: readonly Rule[]): boolean {
  const values = strictValuesIn(bytes);
  for (const rule of rules) {
    if (values[0] !== undefined && rule(values[0])) values.shift();
    else if (rule.isOptional !== true) return false;
  }
  return values.length === 0;
}

function isBoolean(content: Buffer): boolean {
  return content.length === 1 && (content[0] === 0 || content[0] === 0xff);
}

/** Not negative, and without a needless leading zero. */
function isNatural(content: Buffer): boolean {
  const isPadded = content.length > 1 && content[0] === 0 && !isNegative(content.subarray(1));
  return content.length > 0 && !isNegative(content) && !isPadded;
}

/** The first byte counts the unused bits at the end, which must be zero. */
function isBitString(content: Buffer): boolean {
  const [unused = 8] = content;
  return unused < 8 && (content.length > 1 ? (content.at(-1) ?? 0) % 2 ** unused : unused) === 0;
}

/** UTF-16 without surrogates and noncharacters. */
function isBmpString(content: Buffer): boolean {
  if (content.length % 2 !== 0) return false;
  for (let at = 0; at < content.length; at += 2) {
    const unit = content.readUInt16BE(at);
    const isSurrogate = unit >= 0xd800 && unit <= 0xdfff;
    if (isSurrogate || (unit >= 0xfdd0 && unit <= 0xfdef) || unit >= 0xfffe) return false;
  }
  return true;
}

const boolean = tagged(Tag.boolean, isBoolean);
const natural = tagged(Tag.integer, isNatural);
const count = (tag: number): Rule =>
  tagged(tag, (content) => isNatural(content) && content.length <= COUNT_BYTES_MAX);
const bits = tagged(Tag.bitString, isBitString);
/** A bit string without unused bits. */
const bytesOf = (isValid: (bytes: Buffer) => boolean): Rule =>
  tagged(Tag.bitString, (content) => content[0] === 0 && isValid(content.subarray(1)));
const id = tagged(Tag.id, (content) => idNumbers(content).every((each) => each <= ID_NUMBER_MAX));
const policyId = tagged(Tag.id, (content) => idNumbers(content).length > 0);
const exactId =
  (wanted: string): Rule =>
  (value) =>
    value.tag === Tag.id && idOf(value) === wanted;
const time = oneOf(inText(Tag.utcTime, /^\d{12}Z$/), inText(Tag.generalizedTime, /^\d{14}Z$/));

const text = oneOf(
  tagged(Tag.utf8String, isUtf8),
  inText(Tag.numericString, /^[\d ]*$/),
  inText(Tag.printableString, /^[a-z\d '()+,./:=?*&-]*$/i),
  tagged(Tag.t61String),
  tagged(Tag.ia5String, isAscii),
  tagged(Tag.bmpString, isBmpString),
);
const distinguishedName = listOf(listOf(fields([id, text]), Tag.set));

const URI_AUTHORITY = /^([a-z][a-z\d+.-]*:)(?:\/\/([^/?#]*))?(.*)$/is;
const URI_USER_AND_HOST = /^(?:[\w.~:-]*@)?(?:[\w*~-]+(?:\.[\w*~-]+)*|\[(.*)\])?(?::\d*)?$/;
const URI_REST = /^(?:[ -$&-~]|%[\da-f]{2})*$/i;

function isUri(content: Buffer): boolean {
  const uri = content.toString("latin1");
  const [, scheme, authority = "", rest = ""] = URI_AUTHORITY.exec(uri) ?? [];
  if (scheme === undefined) return /^(?!\/\/)[\w.~/-]*$/.test(uri);
  const [whole, address] = URI_USER_AND_HOST.exec(authority) ?? [];
  const isAddress = address === undefined || (isIP(address) === 6 && !/[.%]/.test(address));
  return whole !== undefined && isAddress && URI_REST.test(rest);
}

const generalName = oneOf(
  tagged(PRIMITIVE + 1, isAscii),
  tagged(PRIMITIVE + 2, isAscii),
  tagged(PRIMITIVE + 6, isUri),
  tagged(PRIMITIVE + 7, ({ length }) => length === 4 || length === 16),
  tagged(PRIMITIVE + 8),
  ...[0, 3, 4, 5].map((number) => tagged(CONSTRUCTED + number)),
);
const subtree: Rule = ({ tag, content }) =>
  isValidSubtree({ kind: NAME_KINDS[tag - PRIMITIVE] ?? "other", bytes: content });
const subtrees = (number: number): Rule =>
  tagged(CONSTRUCTED + number, (content) => {
    const items = strictValuesIn(content);
    return items.length > 0 && items.every(fields([subtree, optional(any), optional(any)]));
  });
const nameConstraints = oneOf(fields([subtrees(0), optional(subtrees(1))]), fields([subtrees(1)]));
const distributionPoint = fields([
  optional(fields([listOf(any, CONSTRUCTED)], CONSTRUCTED)),
  optional(tagged(PRIMITIVE + 1)),
  optional(tagged(CONSTRUCTED + 2)),
]);
const policies: Rule = (list) => {
  if (!listOf(fields([policyId, optional(any)]))(list)) return false;
  const ids = itemsOf(list).map((each) => idOf(itemsOf(each)[0]));
  return new Set(ids).size === ids.length;
};
const authorityKey = fields(
  [PRIMITIVE, CONSTRUCTED + 1, PRIMITIVE + 2].map((tag) => optional(tagged(tag))),
);

/** The extensions that Go parses. */
const EXTENSION_VALUES: ReadonlyMap<string, Rule> = new Map([
  [SUBJECT_KEY_ID, tagged(Tag.octetString)],
  [AUTHORITY_KEY_ID, authorityKey],
  [AUTHORITY_ACCESS, listOf(fields([id, any]))],
  [EXTENSIONS.keyUsage, bits],
  [EXTENSIONS.alternativeNames, listOf(generalName)],
  [EXTENSIONS.basicConstraints, fields([optional(boolean), optional(count(Tag.integer))])],
  [EXTENSIONS.nameConstraints, nameConstraints],
  [EXTENSIONS.distributionPoints, listOf(distributionPoint)],
  [EXTENSIONS.policies, policies],
  [EXTENSIONS.policyMappings, listOf(fields([policyId, policyId]))],
  [EXTENSIONS.policyConstraints, fields([0, 1].map((n) => optional(count(PRIMITIVE + n))))],
  [EXTENSIONS.extendedKeyUsage, listOf(id)],
  [EXTENSIONS.inhibitAnyPolicy, count(Tag.integer)],
]);

const NEVER_CRITICAL = [SUBJECT_KEY_ID, AUTHORITY_KEY_ID, AUTHORITY_ACCESS];
const extensionFields = fields([id, optional(boolean), tagged(Tag.octetString)]);

const extension: Rule = (each) => {
  if (!extensionFields(each)) return false;
  const { id: name, isCritical, value } = extensionOf(each);
  if (isCritical && NEVER_CRITICAL.includes(name)) return false;
  const rule = EXTENSION_VALUES.get(name);
  return rule === undefined || consistsOf(value, [rule]);
};

const nothing = tagged(Tag.null, ({ length }) => length === 0);
const plainAlgorithm = fields([id, optional(nothing)]);
/** The hash, the mask function with its hash, and the length of the salt. */
const pssParameters = fields([
  fields([plainAlgorithm], CONSTRUCTED),
  fields([fields([id, plainAlgorithm])], CONSTRUCTED + 1),
  fields([count(Tag.integer)], CONSTRUCTED + 2),
]);
const algorithm = oneOf(plainAlgorithm, fields([exactId(RSA_PSS), pssParameters]));

const rsaKey = bytesOf((key) => consistsOf(key, [fields([natural, count(Tag.integer)])]));
const point = bytesOf((key) => key[0] === UNCOMPRESSED_POINT);
const publicKey = oneOf(
  fields([fields([exactId(RSA), nothing]), rsaKey]),
  fields([fields([exactId(ELLIPTIC_CURVE), id]), point]),
  fields([fields([exactId(ED25519)]), bytesOf(() => true)]),
);

const COMMON_FIELDS = [
  natural,
  algorithm,
  distinguishedName,
  fields([time, time]),
  distinguishedName,
  publicKey,
];
/** The field counts from 0. */
const version = (...numbers: number[]): Rule =>
  fields(
    [tagged(Tag.integer, (content) => numbers.some((n) => content.equals(Buffer.of(n - 1))))],
    CONSTRUCTED,
  );
const uniqueIds = [1, 2].map((number) => optional(tagged(PRIMITIVE + number)));
const extensions = optional(fields([listOf(extension)], CONSTRUCTED + 3));
const body = oneOf(
  fields([version(3), ...COMMON_FIELDS, ...uniqueIds, extensions]),
  fields([optional(version(1, 2)), ...COMMON_FIELDS, ...uniqueIds]),
);

export function isWellFormed(certificate: Buffer): boolean {
  try {
    if (!consistsOf(certificate, [fields([body, algorithm, bits])])) return false;
    const [signed, outer] = itemsOf(onlyValueIn(certificate));
    const inner = itemsOf(signed).find(({ tag }) => tag === Tag.sequence);
    return outer !== undefined && inner?.content.equals(outer.content) === true;
  } catch (error) {
    if (error instanceof DerError) return false;
    throw error;
  }
}
