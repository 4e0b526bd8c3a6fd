// SPDX-License-Identifier: Apache-2.0

/** Stands in the place of a value that is not shown; printed as it is. */
export class Omission {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Deeper lines are not indented further: their text would grow with the square of the depth. */
const INDENT_MAX = 128;

// The rules by which kubectl quotes, so that a search finds a line that was copied from it.

/** Most names and values, for which one quick test is enough. */
const WORD = /^[A-Za-z][\w./-]{5,}$/;
/** What YAML 1.1 would read as another type gets double quotes. */
const KEYWORD =
  /^(?:|~|[yYnN]|[Yy]es|YES|No|no|NO|[Oo]n|ON|[Oo]ff|OFF|[Tt]rue|TRUE|[Ff]alse|FALSE|[Nn]ull|NULL|[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/;
const NUMBER =
  /^[-+]?(?:(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?|0x[\da-f]+|0o[0-7]+|0b[01]+|\d+(?::[0-5]?\d)+(?:\.\d*)?)$/i;
const TIME =
  /^\d{4}-\d\d?-\d\d?(?:[Tt]\d\d?:\d\d?:\d\d?(?:\.\d+)?(?:Z|[-+]\d\d:\d\d)| \d\d?:\d\d?:\d\d?(?:\.\d+)?)?$/;
/** What it would read as structure gets single quotes. */
const STRUCTURE = /^(?:[ #,[\]{}&*!|>'"%@`]|[-?](?: |$)|---|\.\.\.)|: | #|[: ]$/;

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
    const inner = indent.length < INDENT_MAX ? `${indent}  ` : indent;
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
    if (WORD.test(value)) return value;
    const isNumber =
      /^[-+.\d]/.test(value) &&
      NUMBER.test(value.replaceAll("_", "")) &&
      Number(value) !== Infinity;
    if (isNumber || KEYWORD.test(value) || TIME.test(value) || /\p{Cc}/u.test(value))
      return JSON.stringify(value);
    return STRUCTURE.test(value) ? `'${value.replaceAll("'", "''")}'` : value;
  }
  if (value instanceof Omission) return value.text;
  return typeof value === "object" ? JSON.stringify(value) : String(value);
}
