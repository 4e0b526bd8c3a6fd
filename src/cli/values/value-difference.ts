// SPDX-License-Identifier: Apache-2.0

import { isDeepStrictEqual } from "node:util";
import { diffArrays } from "diff";
import type { ByteText } from "../../base/byte-text.ts";
import { equalBytes } from "../../base/bytes.ts";
import { counted } from "../../base/counted.ts";
import {
  kubernetesLines,
  MANAGED_FIELDS,
  type Mask,
  usualMask,
  type View,
} from "./kubernetes-view.ts";
import { formsOf, HEX_BYTES, hexLines, readableLines } from "./value-lines.ts";

/** Two values that differ in more lines are shown as they are, one below the other. */
const EDITS_MAX = 2000;
/** Unchanged lines before and after a change. */
const CONTEXT_LINES = 3;
/** Characters of a long line that are kept before and after its change. */
const CONTEXT_CHARACTERS = 60;
/** A line with more characters is long. */
const LINE_LENGTH = 4 * CONTEXT_CHARACTERS;
/** Of a larger binary value, only a part is shown: one inserted byte would change every line. */
const BINARY_BYTES_MAX = 4096;
const BINARY_PART_BYTES = 8 * HEX_BYTES;

/** A line that is added, removed or unchanged, or a remark of ours. The text is not yet escaped. */
export interface DifferenceLine {
  readonly mark: "+" | "-" | " " | "@";
  readonly text: ByteText;
}

/** A key's values before and after a change; undefined while the key does not exist. */
export interface ValueChange {
  readonly key: Uint8Array;
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
}

/** The lines that a change has added and removed, with some lines around them. */
export function valueDifference(change: ValueChange, wanted: View): DifferenceLine[] {
  const { key, before, after } = change;
  const view = { ...wanted, foldsLastApplied: !wanted.showsManagedFields };
  const mask = changeMask();
  const isLargeBinary = (value: Uint8Array | undefined): boolean =>
    value !== undefined &&
    value.length > BINARY_BYTES_MAX &&
    formsOf(value)[0] === "hex" &&
    kubernetesLines(key, value, view) === undefined;
  if (!isLargeBinary(before) && !isLargeBinary(after))
    return lineDifference(change, (value) => readableLines(key, value, view, mask));
  let first = 0;
  while (first < (before?.length ?? 0) && before?.[first] === after?.[first]) first++;
  const start = first - (first % HEX_BYTES);
  const lines = lineDifference(
    change,
    (value) =>
      kubernetesLines(key, value, view, mask) ??
      hexLines(value.subarray(start, start + BINARY_PART_BYTES), start),
  );
  const sizes = [before, after].flatMap((value) => value?.length ?? []).join(", then ");
  return [...lines, { mark: "@", text: `only a part of this binary value of ${sizes} bytes` }];
}

function lineDifference(
  { before, after }: ValueChange,
  linesOf: (value: Uint8Array) => ByteText[],
): DifferenceLine[] {
  const [old = [], now = []] = [before, after].map((value) => (value ? linesOf(value) : []));
  const parts = diffArrays(old, now, { maxEditLength: EDITS_MAX }) ?? [
    { value: old, removed: true, added: false },
    { value: now, removed: false, added: true },
  ];
  if (before && after && !parts.some(({ added, removed }) => added || removed)) {
    const why = "only parts that are folded or encrypted have changed, or white space";
    return [{ mark: "@", text: equalBytes(before, after) ? "the value is the same" : why }];
  }
  return parts.flatMap(({ value, added, removed }, at): DifferenceLine[] => {
    if (!added && !removed) return context(value, at > 0, at < parts.length - 1);
    const other = parts[added ? at - 1 : at + 1];
    const isReplaced = (other?.added || other?.removed) && other.value.length === value.length;
    return value.map((text, line) => ({
      mark: added ? "+" : "-",
      text: isReplaced ? aroundChange(text, other.value[line] ?? "") : text,
    }));
  });
}

/** A mask for two consecutive values. It shows that a hidden part has changed, but not how. */
function changeMask(): Mask {
  const earlier = new Map<string, unknown>();
  return (field, content) => {
    const isChanged = earlier.has(field) && !isDeepStrictEqual(earlier.get(field), content);
    earlier.set(field, content);
    // Nearly every write changes the managed fields.
    return isChanged && field !== MANAGED_FIELDS ? "(hidden, changed)" : usualMask(field, content);
  };
}

function context(lines: readonly string[], isAfter: boolean, isBefore: boolean): DifferenceLine[] {
  const kept = (some: readonly string[]): DifferenceLine[] =>
    some.map((text) => ({ mark: " ", text: cut(text, 0, LINE_LENGTH) }));
  const [head, tail] = [isAfter ? CONTEXT_LINES : 0, isBefore ? CONTEXT_LINES : 0];
  const skipped = lines.length - head - tail;
  if (skipped <= 1) return kept(lines);
  return [
    ...kept(lines.slice(0, head)),
    { mark: "@", text: counted(skipped, "unchanged line") },
    ...kept(lines.slice(lines.length - tail)),
  ];
}

/** Of a long line, the part in which it differs from its counterpart. */
function aroundChange(text: string, other: string): string {
  if (text.length <= LINE_LENGTH) return text;
  const shorter = Math.min(text.length, other.length);
  let [head, tail] = [0, 0];
  while (head < shorter && text[head] === other[head]) head++;
  while (head + tail < shorter && text.at(-1 - tail) === other.at(-1 - tail)) tail++;
  return cut(text, head - CONTEXT_CHARACTERS, text.length - tail + CONTEXT_CHARACTERS);
}

/** A part of a line, with `…` for the rest. It splits no surrogate pair. */
export function cut(text: ByteText, from: number, to: number): ByteText {
  const whole = (at: number): number => ((text.codePointAt(at - 1) ?? 0) > 0xffff ? at + 1 : at);
  const [start, end] = [whole(Math.max(from, 0)), whole(to)];
  return `${start > 0 ? "…" : ""}${text.slice(start, end)}${end < text.length ? "…" : ""}`;
}
