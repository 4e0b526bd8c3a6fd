// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../../api/gen/mvccpb.ts";
import { type ByteText, decodeBytes } from "../../../base/byte-text.ts";
import { kubernetesLines, MANAGED_FIELDS, type View } from "../../../cli/values/kubernetes-view.ts";
import { textLines } from "../../../cli/values/value-lines.ts";
import { isStoredByKubernetes, UNDECODED } from "../../../kubernetes/decode.ts";

export interface Query {
  /** Global. */
  readonly pattern: RegExp;
  readonly view: View;
  readonly searchesKeys: boolean;
  readonly searchesValues: boolean;
  /** Whether the lines that do not match are selected. */
  readonly isInverted: boolean;
  /** Of the selected lines of one value. */
  readonly linesMax: number;
  readonly linesBefore: number;
  readonly linesAfter: number;
}

export interface FoundLine {
  /** From 1. */
  readonly number: number;
  readonly text: ByteText;
  /** False for a line of context. */
  readonly isSelected: boolean;
  /** Start and end of each match that is not empty. */
  readonly spans: readonly (readonly [start: number, end: number])[];
}

/** What a search has found in one pair. */
export interface Found {
  readonly key: Uint8Array;
  readonly isKeySelected: boolean;
  readonly lines: readonly FoundLine[];
  /** Whether a selected line is part of a value that is not text. */
  readonly isBinary: boolean;
  /** Why a part of the value was not searched. */
  readonly unread: "secret" | "encrypted" | "undecoded" | undefined;
}

const ENCRYPTED = /^encryptedByKubeApiserver: /;

/** Whether a Kubernetes object, or a part of it, is not among these lines as text. */
function isUndecoded(value: Uint8Array, lines: readonly string[] | undefined): boolean {
  if (lines === undefined) return isStoredByKubernetes(value);
  return isStoredByKubernetes(value) && lines.some((line) => line.includes(`${UNDECODED}: `));
}

/** Searches a key and its value. A Kubernetes object is searched as people see it, other values as they are stored. */
export function searchPair({ key, value }: KeyValue, query: Query): Found {
  const isSelected = (text: string): boolean =>
    (text.search(query.pattern) !== -1) !== query.isInverted;
  const isKeySelected = query.searchesKeys && isSelected(decodeBytes(key));
  let unread: Found["unread"];
  if (!query.searchesValues) return { key, isKeySelected, lines: [], isBinary: false, unread };
  // A word in the place of an omitted part could match.
  const decoded = kubernetesLines(key, value, query.view, (field) => {
    if (field !== MANAGED_FIELDS) unread = "secret";
    return "";
  });
  const isEncrypted = ENCRYPTED.test(decoded?.[0] ?? "");
  if (isEncrypted) unread = "encrypted";
  else if (isUndecoded(value, decoded)) unread ??= "undecoded";
  const text = decoded === undefined ? decodeBytes(value) : "";
  const all = isEncrypted ? [] : (decoded ?? textLines(text));
  const selected: number[] = [];
  for (let at = 0; at < all.length && selected.length < query.linesMax; at++) {
    if (isSelected(all[at] ?? "")) selected.push(at);
  }
  const isBinary = selected.length > 0 && (!text.isWellFormed() || text.includes("\0"));
  const hasMasks = decoded !== undefined && selected.length > 0;
  const shown = (hasMasks && kubernetesLines(key, value, query.view)) || all;
  return { key, isKeySelected, lines: withContext(shown, selected, query), isBinary, unread };
}

function withContext(
  all: readonly string[],
  selected: readonly number[],
  query: Query,
): FoundLine[] {
  const lines: FoundLine[] = [];
  for (const [index, chosen] of selected.entries()) {
    const first = Math.max(chosen - query.linesBefore, lines.at(-1)?.number ?? 0);
    const end = Math.min(chosen + query.linesAfter + 1, selected[index + 1] ?? all.length);
    for (let at = first; at < end; at++) {
      const [text, isSelected] = [all[at] ?? "", at === chosen];
      const matches = isSelected ? [...text.matchAll(query.pattern)] : [];
      const spans = matches
        .filter(([match]) => match !== "")
        .map(({ index: start, 0: match }) => [start, start + match.length] as const);
      lines.push({ number: at + 1, text, isSelected, spans });
    }
  }
  return lines;
}
