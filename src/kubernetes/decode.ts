// SPDX-License-Identifier: Apache-2.0
//
// Decodes the objects that kube-apiserver stores in etcd into the JSON of `kubectl get -o json`. A
// value has the prefix `k8s\0` and a message with the type and the encoded object; custom resources
// are JSON or CBOR. Unknown fields are shown under their numbers.

import { hash } from "node:crypto";
import { decode as decodeCbor } from "cborg";
import { decodeBytes } from "../base/byte-text.ts";
import { equalBytes } from "../base/bytes.ts";
import { exactJson, parseExactJson } from "../base/exact-json.ts";
import { WireError, WireReader } from "../base/wire-reader.ts";
import { COMPRESSED, uncompressed } from "./compression.ts";
import { type FieldRow, fieldTables } from "./field-tables.ts";

const PROTOBUF = Buffer.from("k8s\0");
const ENCRYPTED = Buffer.from("k8s:enc:");
/** Provider, version and key name precede encrypted data. */
const ENCRYPTION_WORDS = 3;

const CBOR = Buffer.of(0xd9, 0xd9, 0xf7);
/** The name under which bytes of an unknown field are shown. */
export const UNDECODED = "undecodedBase64";
/** Each level of unknown messages reads the bytes of all deeper ones. */
const UNKNOWN_DEPTH_MAX = 32;

const METADATA_FIELD = 1;
const MANAGED_FIELDS_FIELD = 17;

const VARINT = 0;
const FIXED64 = 1;
const BYTES = 2;
const FIXED32 = 5;

type Members = Record<string, unknown>;

/** For maps, whose names come from outside: `__proto__` is an ordinary one here. */
const noMembers = (): Members => Object.create(null) as Members;

/**
 * The object in a value; undefined if Kubernetes has not written it.
 * @param isBrief leaves the entries of `managedFields` in protobuf empty, which saves half the time
 */
export function decodeKubernetes(value: Uint8Array, isBrief = false): Members | undefined {
  const plain = uncompressed(value);
  const bytes = Buffer.from(plain.buffer, plain.byteOffset, plain.length);
  if (startsWith(bytes, ENCRYPTED)) return { encryptedByKubeApiserver: encryption(bytes) };
  if (startsWith(bytes, PROTOBUF))
    return attempt(() => stored(new WireReader(bytes, PROTOBUF.length), isBrief));
  if (startsWith(bytes, CBOR)) return fromCbor(bytes.subarray(CBOR.length));
  return bytes[0] === 0x7b ? attempt(() => parseExactJson(bytes.toString()) as Members) : undefined;
}

function fromCbor(bytes: Uint8Array): Members | undefined {
  try {
    const object = decodeCbor(bytes, {
      useMaps: true,
      allowUndefined: false,
      allowNaN: false,
      allowInfinity: false,
    });
    return object instanceof Map ? (jsonOf(object) as Members) : undefined;
  } catch {
    // The library has no class for its errors.
    return undefined;
  }
}

/** Kubernetes writes its strings, names included, as byte strings. */
function jsonOf(item: unknown): unknown {
  if (item instanceof Uint8Array) return Buffer.from(item).toString();
  if (Array.isArray(item)) return item.map(jsonOf);
  return item instanceof Map ? Object.fromEntries([...item].map((pair) => pair.map(jsonOf))) : item;
}

function startsWith(bytes: Buffer, start: Buffer): boolean {
  return bytes.subarray(0, start.length).equals(start);
}

function encryption(bytes: Buffer): string {
  const head = bytes.subarray(ENCRYPTED.length, ENCRYPTED.length + 256).toString("latin1");
  return head.split(":").slice(0, ENCRYPTION_WORDS).join(":");
}

/** The envelope of every object: its type, then its bytes. */
function envelope(reader: WireReader) {
  let type: Members = {};
  let raw: WireReader | undefined;
  while (reader.position < reader.end) {
    const tag = reader.tag();
    if (tag >>> 3 === 1) type = message(reader.nested(), TYPE_META);
    else if (tag >>> 3 === 2) raw = reader.wrapped();
    else reader.skip(tag);
  }
  return { type, raw };
}

function stored(reader: WireReader, isBrief: boolean): Members {
  const { type, raw } = envelope(reader);
  const known = knownRows(String(type["apiVersion"]), String(type["kind"]));
  const all = known ?? (raw && hasMetadata(raw) ? METADATA_ONLY : []);
  const rows = isBrief ? retyped(all, OBJECT_META, BRIEF_META) : all;
  return { kind: type["kind"], apiVersion: type["apiVersion"], ...(raw && message(raw, rows)) };
}

/**
 * Whether two versions of a built-in object differ only in their status, and in the metadata that records a
 * write. That is most of what a cluster writes, and far cheaper to see in the bytes than after decoding.
 */
export function differsOnlyInStatus(one: Uint8Array, other: Uint8Array): boolean {
  const [ones, others] = [one, other].map((value) => attempt(() => fieldsOutsideStatus(value)));
  if (ones === undefined || ones.length !== others?.length) return false;
  return ones.every((bytes, at) => equalBytes(bytes, others[at] as Uint8Array));
}

/** Equal for two versions if `differsOnlyInStatus` holds for them; undefined if it holds for no other. */
export function hashOutsideStatus(value: Uint8Array): string | undefined {
  const fields = attempt(() => fieldsOutsideStatus(value));
  return fields && `${fields.length} ${hash("sha256", Buffer.concat(fields), "base64")}`;
}

function fieldsOutsideStatus(value: Uint8Array): Uint8Array[] | undefined {
  if (!PROTOBUF.equals(value.subarray(0, PROTOBUF.length))) return undefined;
  const { type, raw } = envelope(new WireReader(value, PROTOBUF.length));
  const rows = knownRows(String(type["apiVersion"]), String(type["kind"]));
  const status = rows?.find(([, name]) => name === "status")?.[0];
  if (raw === undefined || status === undefined) return undefined;
  const fields: Uint8Array[] = [];
  const add = (reader: WireReader, omitted: number, nested?: number): void => {
    while (reader.position < reader.end) {
      const [start, tag] = [reader.position, reader.tag()];
      if (tag >>> 3 === nested) add(reader.nested(), MANAGED_FIELDS_FIELD);
      else reader.skip(tag);
      if (tag >>> 3 !== nested && tag >>> 3 !== omitted)
        fields.push(value.subarray(start, reader.position));
    }
  };
  add(raw, status, METADATA_FIELD);
  return fields;
}

function knownRows(apiVersion: string, kind: string): readonly FieldRow[] | undefined {
  const { groups, messages } = fieldTables();
  return messages[`${groups[apiVersion]}.${kind}`];
}

/** The fields of a kind that has metadata. */
export function objectRows(apiVersion: string, kind: string): readonly FieldRow[] {
  return knownRows(apiVersion, kind) ?? METADATA_ONLY;
}

const META = "k8s.io.apimachinery.pkg.apis.meta.v1";
const OBJECT_META = `${META}.ObjectMeta`;
/** Types that only a brief decoding uses. */
const BRIEF_META = "brief metadata";
const SKIPPED = "skipped";
let briefMeta: readonly FieldRow[] | undefined;

/** By convention, also in the kinds of OpenShift and of other API servers. */
const METADATA_ONLY: readonly FieldRow[] = [[METADATA_FIELD, "metadata", OBJECT_META, "one", 0]];

function hasMetadata({ buffer, position, end }: WireReader): boolean {
  return attempt(() => message(new WireReader(buffer, position, end), METADATA_ONLY)) !== undefined;
}

/** Undefined if the bytes are malformed. */
function attempt<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    // A time beyond all calendars is a range error.
    if ([WireError, SyntaxError, RangeError].some((kind) => error instanceof kind))
      return undefined;
    throw error;
  }
}

function retyped(rows: readonly FieldRow[], from: string, to: string): FieldRow[] {
  return rows.map((row) => (row[2] === from ? [row[0], row[1], to, row[3], row[4]] : row));
}

const TYPE_META: readonly FieldRow[] = [
  [1, "apiVersion", "string", "one", 0],
  [2, "kind", "string", "one", 0],
];

function message(reader: WireReader, rows: readonly FieldRow[], depth = 0): Members {
  // Field names come from our own tables and cannot be `__proto__`, so a plain object is safe, and
  // faster.
  const members: Members = {};
  while (reader.position < reader.end) {
    const tag = reader.tag();
    const row = rows.find(([number]) => number === tag >>> 3);
    if (row === undefined) addUnknown(members, String(tag >>> 3), unknownField(reader, tag, depth));
    else take(members, row, reader);
  }
  return members;
}

/** Only a repetition shows that an unknown field is a list. */
function addUnknown(members: Members, name: string, value: unknown): void {
  const earlier = members[name];
  if (Array.isArray(earlier)) earlier.push(value);
  else members[name] = earlier === undefined ? value : [earlier, value];
}

function take(members: Members, row: FieldRow, reader: WireReader): void {
  const [, name, type, shape, isLeftOut] = row;
  if (shape === "map") {
    const entries = (members[name] ?? noMembers()) as Members;
    members[name] = entries;
    const [key, value] = entry(reader.nested(), type);
    entries[key] = value;
    return;
  }
  const value = readValue(reader, type);
  if (shape === "list") {
    const items = (members[name] ?? []) as unknown[];
    members[name] = items;
    items.push(value);
  }
  // Fields of an embedded message are listed among the others.
  else if (name === "") Object.assign(members, value);
  else if (isLeftOut === 0 || !isEmpty(value)) members[name] = value;
}

function isEmpty(value: unknown): boolean {
  return value === "" || value === 0 || value === false || value === null;
}

function entry(reader: WireReader, type: string): [string, unknown] {
  let key = "";
  let value: unknown = type === "string" || type === "bytes" ? "" : undefined;
  while (reader.position < reader.end) {
    const tag = reader.tag();
    if (tag >>> 3 === 1) key = reader.string();
    else value = readValue(reader, type);
  }
  return [key, value];
}

function readValue(reader: WireReader, type: string): unknown {
  switch (type) {
    case "string":
      return reader.string();
    case "bytes":
      return Buffer.from(reader.bytes()).toString("base64");
    case "bool":
      return reader.bool();
    case "int32":
      return reader.int32();
    case "int64":
      return exactNumber(reader.int64());
    case "double":
      return fixed(reader, 8).getFloat64(0, true);
    case BRIEF_META:
      briefMeta ??= retyped(
        fieldTables().messages[OBJECT_META] ?? [],
        `${META}.ManagedFieldsEntry`,
        SKIPPED,
      );
      return message(reader.nested(), briefMeta);
    case SKIPPED:
      reader.nested();
      return null;
    default:
      return objectOf(reader.nested(), type);
  }
}

const exactNumber = (value: bigint): bigint | number =>
  Number.isSafeInteger(Number(value)) ? Number(value) : value;

/** Types that are not objects in JSON, by the last word of their name. */
const spellings: Readonly<Record<string, (fields: Members) => unknown>> = {
  Time: ({ seconds, nanos }) => timeText(seconds, nanos, 0),
  MicroTime: ({ seconds, nanos }) => timeText(seconds, nanos, 6),
  Quantity: ({ string = "0" }) => string,
  IntOrString: ({ type, intVal = 0, strVal = "" }) => (type === 1 ? strVal : intVal),
  RawExtension: embedded,
  FieldsV1: embedded,
  JSON: embedded,
  JSONSchemaPropsOrArray: ({ schema, jSONSchemas }) => jSONSchemas ?? schema,
  JSONSchemaPropsOrStringArray: ({ schema, property }) => property ?? schema,
  JSONSchemaPropsOrBool: ({ schema, allows = false }) => schema ?? allows,
  Verbs: ({ items = [] }) => items,
  ExtraValue: ({ items = [] }) => items,
  AttestationValue: ({ items = [] }) => items,
};

function objectOf(reader: WireReader, type: string): unknown {
  const fields = message(reader, fieldTables().messages[type] ?? []);
  const spell = spellings[type.slice(type.lastIndexOf(".") + 1)];
  return spell === undefined ? fields : spell(fields);
}

/** JSON that is stored as bytes. */
function embedded({ raw, Raw = raw ?? "" }: Members): unknown {
  const text = Buffer.from(String(Raw), "base64").toString();
  return text === "" ? null : parseExactJson(text);
}

function timeText(seconds: unknown, nanos: unknown, digits: number): string | null {
  if (seconds === undefined) return null;
  const whole = new Date(Number(seconds) * 1000).toISOString().slice(0, 19);
  if (digits === 0) return `${whole}Z`;
  return `${whole}.${String(nanos ?? 0)
    .padStart(9, "0")
    .slice(0, digits)}Z`;
}

function fixed(reader: WireReader, size: number): DataView {
  const { buffer, position } = reader;
  if (position + size > reader.end) throw new WireError("unexpected EOF");
  reader.position += size;
  return new DataView(buffer.buffer, buffer.byteOffset + position, size);
}

/** A field that is missing in the tables: a number, a text, a message, or other bytes. */
function unknownField(reader: WireReader, tag: number, depth: number): unknown {
  switch (tag & 7) {
    case VARINT:
      return exactNumber(reader.int64());
    case FIXED64:
      return exactNumber(fixed(reader, 8).getBigInt64(0, true));
    case FIXED32:
      return fixed(reader, 4).getInt32(0, true);
    case BYTES:
      return unknownBytes(reader.bytes(), depth);
    default:
      throw new WireError("invalid wire type");
  }
}

function unknownBytes(bytes: Uint8Array, depth: number): unknown {
  const text = decodeBytes(bytes);
  const isText = text.isWellFormed() && !/[^\P{Cc}\t\n\r]/u.test(text);
  // Most messages begin with the tag of field 1, which is a newline.
  if (isText && !text.startsWith("\n")) return text;
  const fields =
    depth < UNKNOWN_DEPTH_MAX
      ? attempt(() => message(new WireReader(bytes), [], depth + 1))
      : undefined;
  return fields ?? (isText ? text : { [UNDECODED]: Buffer.from(bytes).toString("base64") });
}

/** Whether only Kubernetes writes such a value: an encoded or an encrypted object. */
export function isStoredByKubernetes(value: Uint8Array): boolean {
  const start = Buffer.from(value.subarray(0, ENCRYPTED.length));
  return [PROTOBUF, ENCRYPTED, CBOR, COMPRESSED].some((mark) => startsWith(start, mark));
}

/** A stored value as text, decoded if it is a Kubernetes object, for formats that show values unchanged. */
export function kubernetesText(value: Uint8Array): Uint8Array {
  const object = decodeKubernetes(value);
  return object === undefined ? value : Buffer.from(exactJson(object, 2));
}
