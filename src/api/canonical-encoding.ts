// SPDX-License-Identifier: Apache-2.0
//
// Protobuf has many encodings of one message, and the decoders of etcd's releases disagree on some:
// 3.6.17 reads an empty `range_end` that is on the wire as "all later keys". They agree on what the
// encoder of 3.6 writes: known fields in ascending order, no defaults, and the shortest varints
// (ADR 76).

import { WireReader } from "../base/wire-reader.ts";
import { enumValues, messageFields } from "./gen/schema.ts";
import type { MessageCodec } from "./message-codec.ts";

interface FieldRule {
  readonly isRepeated: boolean;
  readonly isInOneof: boolean;
  /** The largest varint that decoding leaves as it is. */
  readonly valueMax: number;
  /** Set if the field is a message. */
  readonly nested: Rules | undefined;
}

/** The rules for a message's fields, by tag. */
type Rules = (FieldRule | undefined)[];

const WIRE_BYTES = 2;
const ENUM_MAX = 2 ** 31 - 1;
const rulesByType = new Map<string, Rules>();

/**
 * The message as Go's encoder writes it: the same array if it has that encoding already. Invalid
 * bytes throw a `WireError`, here or when the result is decoded.
 */
export function canonicalEncoding(codec: MessageCodec<object>, message: Uint8Array): Uint8Array {
  if (isCanonical(rulesOf(codec.typeName), new WireReader(message))) return message;
  return codec.encode(codec.decode(message));
}

/** A type that no client can send has no rules, and so is always encoded again. */
function rulesOf(typeName: string): Rules {
  const known = rulesByType.get(typeName);
  if (known !== undefined) return known;
  const rules: Rules = [];
  // A transaction contains transactions.
  rulesByType.set(typeName, rules);
  for (const [number, , type, isRepeated, oneof] of messageFields[typeName] ?? []) {
    const nested = type in messageFields ? rulesOf(type) : undefined;
    const hasLength = nested !== undefined || type === "bytes" || type === "string";
    const valueMax = type === "bool" ? 1 : type in enumValues ? ENUM_MAX : Infinity;
    const tag = (number << 3) | (hasLength ? WIRE_BYTES : 0);
    rules[tag] = { isRepeated, isInOneof: oneof !== "", valueMax, nested };
  }
  return rules;
}

function isCanonical(rules: Rules, reader: WireReader): boolean {
  let lastTag = 0;
  let hasOneof = false;
  while (reader.position < reader.end) {
    const tag = shortestVarint(reader) ?? 0;
    const rule = rules[tag];
    if (rule === undefined || tag < lastTag || (tag === lastTag && !rule.isRepeated)) return false;
    if (rule.isInOneof && hasOneof) return false;
    if (!isCanonicalValue(tag, rule, reader)) return false;
    hasOneof ||= rule.isInOneof;
    lastTag = tag;
  }
  return reader.position === reader.end;
}

function isCanonicalValue(tag: number, rule: FieldRule, reader: WireReader): boolean {
  const start = reader.position;
  const value = shortestVarint(reader);
  if (value === undefined || value > rule.valueMax) return false;
  if (rule.nested !== undefined) {
    reader.position = start;
    return isCanonical(rule.nested, reader.nested());
  }
  if ((tag & 7) === WIRE_BYTES) reader.position += value;
  // A member of a oneof is written even if it has its default.
  return value !== 0 || rule.isInOneof;
}

/** Reads a varint; undefined if it is padded with zeros. */
function shortestVarint(reader: WireReader): number | undefined {
  const start = reader.position;
  const value = reader.uint64Number();
  const last = reader.position - 1;
  return last > start && reader.buffer[last] === 0 ? undefined : value;
}
