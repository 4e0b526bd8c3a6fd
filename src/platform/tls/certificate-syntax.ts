// SPDX-License-Identifier: Apache-2.0
//
// The syntax of a certificate (RFC 5280, 4.1) in DER. The parser of `certificate-fields.ts` accepts
// any BER and skips what it does not need, whereas Go rejects a certificate for any malformed field.

import { isAscii, isUtf8 } from "node:buffer";
import { isIP } from "node:net";
import { NAME_KINDS } from "./certificate-fields.ts";
import { isValidSubtree } from "./name-constraints.ts";

interface Value {
  readonly tag: number;
  readonly content: Buffer;
}

type Rule = ((value: Value) => boolean) & { readonly isOptional?: boolean };

const [BOOLEAN, INTEGER, BIT_STRING, OCTET_STRING, NULL, OID] = [1, 2, 3, 4, 5, 6];
const [SEQUENCE, SET] = [0x30, 0x31];
/** Context-specific tags are these plus a number. */
const [PRIMITIVE, CONSTRUCTED] = [0x80, 0xa0];
const LONG_TAG = 0x1f;
const LONG_LENGTH = 0x80;
const LENGTH_BYTES_MAX = 3;

/** @throws {Error} unless the bytes are a series of DER values */
function valuesIn(bytes: Buffer): Value[] {
  const values: Value[] = [];
  for (let at = 0; at < bytes.length; ) {
    const [tag, first] = [bytes.readUInt8(at), bytes.readUInt8(at + 1)];
    const size = first < LONG_LENGTH ? 0 : first - LONG_LENGTH;
    const length = size === 0 || size > LENGTH_BYTES_MAX ? first : bytes.readUIntBE(at + 2, size);
    const shortest = length < LONG_LENGTH ? 0 : Math.ceil(length.toString(16).length / 2);
    const start = at + 2 + size;
    at = start + length;
    if ((tag & LONG_TAG) === LONG_TAG || size !== shortest || at > bytes.length) {
      throw new Error("not DER");
    }
    values.push({ tag, content: bytes.subarray(start, at) });
  }
  return values;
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
const inHex = (tag: number, pattern: RegExp): Rule =>
  tagged(tag, (content) => pattern.test(content.toString("hex")));
const inText = (tag: number, pattern: RegExp): Rule =>
  tagged(tag, (content) => pattern.test(content.toString("latin1")));
const listOf = (rule: Rule, tag = SEQUENCE): Rule =>
  tagged(tag, (content) => valuesIn(content).every(rule));
const fields = (rules: readonly Rule[], tag = SEQUENCE): Rule =>
  tagged(tag, (content) => consistsOf(content, rules));

function consistsOf(bytes: Buffer, rules: readonly Rule[]): boolean {
  const values = valuesIn(bytes);
  for (const rule of rules) {
    if (values[0] !== undefined && rule(values[0])) values.shift();
    else if (rule.isOptional !== true) return false;
  }
  return values.length === 0;
}

const boolean = inHex(BOOLEAN, /^(?:00|ff)$/);
/** Not negative, and without needless leading zeros. */
const natural = inHex(INTEGER, /^(?!00[0-7])[0-7]./);
/** Also less than 2^63. */
const count = (tag: number): Rule => inHex(tag, /^(?!00[0-7])[0-7].(?:..){0,7}$/);
const bits = tagged(BIT_STRING, (content) => {
  const [unused = 8] = content;
  return unused < 8 && (content.length > 1 ? (content.at(-1) ?? 0) % 2 ** unused : unused) === 0;
});
/** Go limits each number to 31 bits, except in the ID of a policy. */
const id = inHex(OID, /^(?:(?!80)(?:8[1-7](?:[89a-f].){3}|(?:[89a-f].){0,3})[0-7].)+$/);
const policyId = inHex(OID, /^(?:(?!80)(?:[89a-f].)*[0-7].)+$/);
const idOf = (hex: string): Rule => tagged(OID, (content) => content.toString("hex") === hex);
const time = oneOf(inText(0x17, /^\d{12}Z$/), inText(0x18, /^\d{14}Z$/));

/** UTF8String, NumericString, PrintableString, T61String, IA5String and BMPString. */
const text = oneOf(
  tagged(0x0c, isUtf8),
  inText(0x12, /^[\d ]*$/),
  inText(0x13, /^[a-z\d '()+,./:=?*&-]*$/i),
  tagged(0x14),
  tagged(0x16, isAscii),
  inHex(0x1e, /^(?:(?!d[89a-f]|fd[de]|fff[ef]).{4})*$/),
);
const distinguishedName = listOf(listOf(fields([id, text]), SET));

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
    const items = valuesIn(content);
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
  const ids = valuesIn(list.content).map((each) => valuesIn(each.content)[0]?.content.join());
  return new Set(ids).size === ids.length;
};
const authorityKey = fields(
  [PRIMITIVE, CONSTRUCTED + 1, PRIMITIVE + 2].map((tag) => optional(tagged(tag))),
);

/** The extensions that Go parses, by their encoded IDs. */
const EXTENSION_VALUES: ReadonlyMap<string | undefined, Rule> = new Map([
  ["551d0e", tagged(OCTET_STRING)], // subject key identifier
  ["551d0f", bits], // key usage
  ["551d11", listOf(generalName)], // alternative names
  ["551d13", fields([optional(boolean), optional(count(INTEGER))])], // basic constraints
  ["551d1e", nameConstraints],
  ["551d1f", listOf(distributionPoint)],
  ["551d20", policies],
  ["551d21", listOf(fields([policyId, policyId]))], // policy mappings
  ["551d23", authorityKey],
  ["551d24", fields([0, 1].map((n) => optional(count(PRIMITIVE + n))))], // policy constraints
  ["551d25", listOf(id)], // extended key usage
  ["551d36", count(INTEGER)], // inhibit any policy
  ["2b06010505070101", listOf(fields([id, any]))], // authority information access
]);

const NEVER_CRITICAL: ReadonlySet<unknown> = new Set(["551d0e", "551d23", "2b06010505070101"]);

const extension: Rule = (value) => {
  if (!fields([id, optional(boolean), tagged(OCTET_STRING)])(value)) return false;
  const parts = valuesIn(value.content).map(({ content }) => content);
  const name = parts[0]?.toString("hex");
  if (parts.length === 3 && parts[1]?.[0] !== 0 && NEVER_CRITICAL.has(name)) return false;
  const rule = EXTENSION_VALUES.get(name);
  return rule === undefined || consistsOf(parts.at(-1) ?? Buffer.of(), [rule]);
};

const RSA_PSS = "2a864886f70d01010a";
/** The mask function must use the signature's hash. */
const pssParameters = tagged(SEQUENCE, (content) => {
  const hashes = content.toString("hex").match(/6086480165030402../g) ?? [];
  const isComplete = consistsOf(
    content,
    [0, 1, 2].map((n) => tagged(CONSTRUCTED + n)),
  );
  return isComplete && hashes.length === 2 && hashes[0] === hashes[1];
});
const nothing = tagged(NULL, ({ length }) => length === 0);
const algorithm = oneOf(fields([id, optional(nothing)]), fields([idOf(RSA_PSS), pssParameters]));

const rsaKey = tagged(
  BIT_STRING,
  (content) =>
    content[0] === 0 && consistsOf(content.subarray(1), [fields([natural, count(INTEGER)])]),
);
/** RSA, an uncompressed point on a named curve, or Ed25519. */
const publicKey = oneOf(
  fields([fields([idOf("2a864886f70d010101"), nothing]), rsaKey]),
  fields([fields([idOf("2a8648ce3d0201"), id]), inHex(BIT_STRING, /^0004/)]),
  fields([fields([idOf("2b6570")]), inHex(BIT_STRING, /^00/)]),
);

const COMMON_FIELDS = [
  natural,
  algorithm,
  distinguishedName,
  fields([time, time]),
  distinguishedName,
  publicKey,
];
const version = (hex: RegExp): Rule => fields([inHex(INTEGER, hex)], CONSTRUCTED);
const uniqueIds = [1, 2].map((number) => optional(tagged(PRIMITIVE + number)));
const extensions = optional(fields([listOf(extension)], CONSTRUCTED + 3));
const body = oneOf(
  fields([version(/^02$/), ...COMMON_FIELDS, ...uniqueIds, extensions]),
  fields([optional(version(/^0[01]$/)), ...COMMON_FIELDS, ...uniqueIds]),
);

export function isWellFormed(certificate: Buffer): boolean {
  try {
    if (!consistsOf(certificate, [fields([body, algorithm, bits])])) return false;
    const [signed, outer] = valuesIn(certificate).flatMap(({ content }) => valuesIn(content));
    const inner = signed && valuesIn(signed.content).find(({ tag }) => tag === SEQUENCE);
    return outer !== undefined && inner?.content.equals(outer.content) === true;
  } catch {
    return false;
  }
}
