// SPDX-License-Identifier: Apache-2.0

import { decodeBytes } from "../../base/byte-text.ts";
import { exactJson } from "../../base/exact-json.ts";
import { printable, printableLines } from "../../base/terminal-text.ts";
import type { Call } from "../command.ts";
import type { Session } from "../connect.ts";
import type { Output } from "../failures/command-reporter.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { textOrBytes } from "../print/answer-tree.ts";
import { hexText } from "../print/hex-text.ts";
import type { Terminal } from "../terminal/terminal.ts";

/** Output is buffered up to about this size. */
const OUTPUT_BYTES = 64 * 1024;

/** A value of a record; undefined fields are left out. */
type Member = Uint8Array | string | number | boolean | object | undefined;
export type RecordMembers = Readonly<Record<string, Member>>;

/** Our own text, a key of the user, or a value, which may have several lines. */
type Part = string | Uint8Array | { readonly value: Uint8Array };

/**
 * Writes the results of a command as they are found: as text, as one line of JSON each, or as one
 * YAML list item each. Bytes that are not text are marked: in JSON the field's name then ends in
 * `_base64`.
 */
export class Records implements Output {
  readonly #terminal: Terminal;
  readonly #format: Session["format"];
  readonly #yamlText: (value: unknown) => string;
  readonly #isHex: boolean;
  readonly #isSeen: boolean;
  #parts: Uint8Array[] = [];
  #size = 0;

  private constructor(
    { terminal, values }: Call,
    format: Session["format"],
    yamlText: (value: unknown) => string,
  ) {
    this.#terminal = terminal;
    this.#isHex = values.bool("hex");
    this.#format = format;
    this.#yamlText = yamlText;
    this.#isSeen = terminal.outIsTerminal();
  }

  /** @throws {CommandFailure} for a format that these commands do not support */
  static async open(call: Call, format: Session["format"]): Promise<Records> {
    if (!["simple", "json", "yaml"].includes(format)) {
      const text = `${format} not supported as output format; use simple, json or yaml`;
      throw new CommandFailure(ExitCode.badFeature, text);
    }
    const { yamlText } =
      format === "yaml" ? await import("../print/yaml-text.ts") : { yamlText: String };
    const records = new Records(call, format, yamlText);
    call.reporter.output = records;
    return records;
  }

  /** Whether the output is for people. */
  get isText(): boolean {
    return this.#format === "simple";
  }

  /** Writes a record; in the simple format only the given parts. */
  write(members: () => RecordMembers, parts: () => readonly Part[]): void {
    if (this.#format === "simple") this.tell(parts());
    else if (this.#format === "json") this.#add(`${exactJson(jsonMembers(members()))}\n`);
    else this.#add(this.#yamlText([spelledMembers(members())]));
  }

  writeLacks(texts: readonly string[]): void {
    this.write(
      () => ({ incomplete: texts }),
      () => [],
    );
  }

  /** Writes information that only people need. */
  tell(parts: readonly Part[]): void {
    if (this.#format !== "simple") return;
    for (const part of parts) {
      if (typeof part === "string") this.#add(part);
      else if (this.#isHex) this.#add(hexText(part instanceof Uint8Array ? part : part.value));
      else if (part instanceof Uint8Array)
        this.#add(this.#isSeen ? printable(decodeBytes(part)) : part);
      else this.#add(this.#isSeen ? printableLines(part.value) : part.value);
    }
  }

  #add(part: string | Uint8Array): void {
    const bytes = typeof part === "string" ? Buffer.from(part) : part;
    this.#parts.push(bytes);
    this.#size += bytes.length;
    // On a terminal, shows the results so far.
    if (this.#size >= OUTPUT_BYTES || this.#isSeen) this.flush();
  }

  /** Writes the buffered output; also needed at the end. */
  flush(): void {
    if (this.#size > 0) this.#terminal.out(Buffer.concat(this.#parts));
    this.#parts = [];
    this.#size = 0;
  }
}

/** The fields of a line of JSON. */
export function jsonMembers(members: RecordMembers): object {
  return Object.fromEntries(
    Object.entries(members).map(([name, value]) => {
      if (!(value instanceof Uint8Array)) return [name, value];
      const text = textOrBytes(value);
      if (typeof text === "string") return [name, text];
      return [`${name}_base64`, Buffer.from(value).toString("base64")];
    }),
  );
}

function spelledMembers(members: RecordMembers): object {
  const known = Object.entries(members).filter(([, value]) => value !== undefined);
  return Object.fromEntries(
    known.map(([name, value]) => [name, value instanceof Uint8Array ? textOrBytes(value) : value]),
  );
}
