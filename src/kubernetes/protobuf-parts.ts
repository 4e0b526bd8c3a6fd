// SPDX-License-Identifier: Apache-2.0
//
// A built-in object. A part is the bytes of its records, so fields that the tables lack stay as they are.

import { binaryString, bytesOf } from "../base/binary-string.ts";
import { decodeBytes } from "../base/byte-text.ts";
import { WireReader } from "../base/wire-reader.ts";
import { WireWriter } from "../base/wire-writer.ts";
import { type FieldRow, fieldTables } from "./field-tables.ts";
import type { Fields, Part, Scalar } from "./part.ts";

const BYTES = 2;

/**
 * The messages whose fields are valid independently of each other. A direct write bypasses validation,
 * so every other message counts as one value, such as a strategy, or the bounds of an autoscaler.
 */
const OPENED =
  /\.(ObjectMeta|(Deployment|StatefulSet|DaemonSet|ReplicaSet|CronJob|JobTemplate|Job|PodTemplate|Pod|Node|PersistentVolume|Service)Spec|Container|NamespaceStatus)$/;

/** The numbers of the fields that identify an item, by the type and the name of its list; none for the item itself. */
const MERGE_KEYS: Readonly<Record<string, readonly number[]>> = {
  "ObjectMeta.finalizers": [],
  "ObjectMeta.ownerReferences": [4],
  "ObjectMeta.managedFields": [1, 2, 8],
  "PodSpec.containers": [1],
  "PodSpec.initContainers": [1],
  "PodSpec.volumes": [1],
  "PodSpec.imagePullSecrets": [1],
  "Container.env": [1],
  "Container.volumeMounts": [3],
};

/** The name of all fields of a Service's spec but its selector, which depend on its type. */
export const SERVICE_SETTINGS = "(type, ports and addresses)";

interface WireRecord {
  readonly number: number;
  /** With its tag, as a binary string. */
  readonly text: string;
  /** Without its tag and length; empty unless it has a length. */
  readonly body: string;
}

function recordsOf(message: string): WireRecord[] {
  const reader = new WireReader(bytesOf(message));
  const records: WireRecord[] = [];
  while (reader.position < reader.end) {
    const [start, tag] = [reader.position, reader.tag()];
    const length = (tag & 7) === BYTES ? reader.bytes().length : 0;
    if ((tag & 7) !== BYTES) reader.skip(tag);
    const end = reader.position;
    records.push({
      number: tag >>> 3,
      text: message.slice(start, end),
      body: message.slice(end - length, end),
    });
  }
  return records;
}

function recordText(number: number, value: string | number): string {
  const writer = new WireWriter();
  writer.uint32((number << 3) | (typeof value === "string" ? BYTES : 0));
  if (typeof value === "string") writer.bytes(bytesOf(value));
  else writer.number64(value);
  return binaryString(writer.view());
}

const leaf = (text: string): Part => ({ text, open: () => undefined });
const joined = (parts: Iterable<{ readonly text: string }>): string =>
  Array.from(parts, ({ text }) => text).join("");

/**
 * @param body the encoded object, as a binary string
 * @param wrap makes the part's text of a body
 */
export function messagePart(
  body: string,
  type: string,
  rows: readonly FieldRow[],
  wrap: (body: string) => string,
): Part {
  let fields: Fields | undefined;
  return { text: wrap(body), open: () => (fields ??= messageFields(body, type, rows, wrap)) };
}

function messageFields(
  body: string,
  type: string,
  rows: readonly FieldRow[],
  wrap: (body: string) => string,
): Fields {
  const owner = type.slice(type.lastIndexOf(".") + 1);
  const rowOf = ({ number }: WireRecord) => rows.find((row) => row[0] === number);
  const nameOf = (record: WireRecord): string => {
    const name = rowOf(record)?.[1] || String(record.number);
    return owner === "ServiceSpec" && name !== "selector" ? SERVICE_SETTINGS : name;
  };
  const parts = new Map<string, Part>();
  for (const [name, records] of Map.groupBy(recordsOf(body), nameOf)) {
    const row = name === SERVICE_SETTINGS ? undefined : records[0] && rowOf(records[0]);
    parts.set(name, fieldPart(records, row, MERGE_KEYS[`${owner}.${name}`]));
  }
  return {
    parts,
    shape: "message",
    close: (others) => {
      // Go writes fields in the order of their numbers.
      const records = recordsOf(joined(others.values())).sort((a, b) => a.number - b.number);
      return messagePart(joined(records), type, rows, wrap);
    },
    create: (name, value) =>
      leaf(recordText(rows.find((row) => row[1] === name)?.[0] ?? 0, wireValue(value))),
  };
}

function wireValue(value: Scalar): string | number {
  if (value instanceof Date) return recordText(1, Math.floor(+value / 1000)) + recordText(2, 0);
  return typeof value === "number" ? value : binaryString(Buffer.from(value));
}

function fieldPart(
  records: readonly WireRecord[],
  row: FieldRow | undefined,
  mergeKey: readonly number[] | undefined,
): Part {
  const [first, second] = records;
  if (row === undefined || first === undefined) return leaf(joined(records));
  const [, , type, shape] = row;
  if (shape === "one") return second === undefined ? itemPart(first, type) : leaf(joined(records));
  if (shape === "list" && mergeKey === undefined) return leaf(joined(records));
  const items = records.map((record) => {
    const part = shape === "map" ? leaf(record.text) : itemPart(record, type);
    return [keyOf(record, mergeKey ?? [1]), part] as const;
  });
  const parts = new Map(items);
  return parts.size < items.length ? leaf(joined(records)) : collection(parts, shape);
}

function itemPart({ number, text, body }: WireRecord, type: string): Part {
  const rows = OPENED.test(type) ? fieldTables().messages[type] : undefined;
  return rows ? messagePart(body, type, rows, (each) => recordText(number, each)) : leaf(text);
}

function keyOf({ body }: WireRecord, numbers: readonly number[]): string {
  const records = numbers.length === 0 ? [] : recordsOf(body);
  const texts = numbers.map(
    (wanted) => records.find(({ number }) => number === wanted)?.body ?? "",
  );
  return decodeBytes(bytesOf(numbers.length === 0 ? body : texts.join()));
}

function collection(parts: ReadonlyMap<string, Part>, shape: "map" | "list"): Part {
  const ordered = (others: ReadonlyMap<string, Part>) =>
    shape === "list" ? others : new Map([...others].sort(([a], [b]) => (a < b ? -1 : 1)));
  const fields: Fields = {
    parts,
    shape,
    close: (others) => collection(ordered(others), shape),
    create: () => leaf(""),
  };
  return { text: joined(parts.values()), open: () => fields };
}

/**
 * The object in an envelope, which names its type in field 1, and has its bytes in field 2.
 * @param value the stored value, as a binary string
 */
export function envelopeOf(value: string, prefix: string) {
  const records = recordsOf(value.slice(prefix.length));
  const bodyOf = (among: readonly WireRecord[], wanted: number): string =>
    among.find(({ number }) => number === wanted)?.body ?? "";
  const type = recordsOf(bodyOf(records, 1));
  const wrap = (body: string): string =>
    prefix + records.map((each) => (each.number === 2 ? recordText(2, body) : each.text)).join("");
  return { apiVersion: bodyOf(type, 1), kind: bodyOf(type, 2), body: bodyOf(records, 2), wrap };
}
