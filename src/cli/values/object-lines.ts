// SPDX-License-Identifier: Apache-2.0

/** Stands in the place of a value that is not shown; printed as it is. */
export class Omission {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Text that is not mistaken for a number, a boolean, or the structure of YAML. */
const PLAIN = /^(?![-+.]?\d[\d._eE+-]*$|(?:true|false|null|~)$)(?:[\w/.(\P{ASCII}]|-\S)/u;
/** Most names and values, for which one quick test is enough. */
const WORD = /^(?!true$|false$|null$)[A-Za-z][\w./-]*$/;
const NEEDS_QUOTES = /: | #|[: ]$|\p{Cc}/u;

/**
 * Data in the layout of `kubectl get -o yaml`, to read and search but not to parse. The `yaml` package
 * is many times slower, and a search renders every object of a store.
 */
export function objectLines(object: object): string[] {
  const lines: string[] = [];
  addMembers(lines, object, "", "");
  return lines;
}

/** @param first replaces the indentation of the first line, for the dashes of lists */
function addMembers(lines: string[], object: object, first: string, indent: string): void {
  const isList = Array.isArray(object);
  let start = first;
  for (const name in object) {
    const value = (object as Record<string, unknown>)[name];
    if (value === undefined) continue;
    const head = isList ? `${start}-` : `${start}${scalar(name)}:`;
    const inner = `${indent}  `;
    start = indent;
    if (typeof value === "string" && value.includes("\n")) {
      lines.push(`${head} ${value.endsWith("\n") ? "|" : "|-"}`);
      for (const line of value.replace(/\n$/, "").split("\n")) lines.push(inner + line);
    } else if (!hasMembers(value)) lines.push(`${head} ${scalar(value)}`);
    else if (isList) addMembers(lines, value, `${head} `, inner);
    else {
      lines.push(head);
      const below = Array.isArray(value) ? indent : inner;
      addMembers(lines, value, below, below);
    }
  }
}

function hasMembers(value: unknown): value is object {
  if (typeof value !== "object" || value === null || value instanceof Omission) return false;
  for (const _ in value) return true;
  return false;
}

function scalar(value: unknown): string {
  if (typeof value === "string") {
    if (WORD.test(value) || (PLAIN.test(value) && !NEEDS_QUOTES.test(value))) return value;
    // Single quotes leave JSON in an annotation as it was written.
    return value.includes('"') && !/['\p{Cc}]/u.test(value) ? `'${value}'` : JSON.stringify(value);
  }
  if (value instanceof Omission) return value.text;
  return typeof value === "object" ? JSON.stringify(value) : String(value);
}
