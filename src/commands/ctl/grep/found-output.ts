// SPDX-License-Identifier: Apache-2.0

import { type ByteText, encodeText } from "../../../base/byte-text.ts";
import { printableLine } from "../../../base/terminal-text.ts";
import type { Call } from "../../../cli/command.ts";
import type { Records } from "../../../cli/keys/records.ts";
import { inColour } from "../../../cli/terminal/colour.ts";
import { cut } from "../../../cli/values/value-difference.ts";
import type { Found, FoundLine } from "./search.ts";

/** On a terminal, the characters that are shown before and after a line's first match. */
const AROUND_CHARACTERS = 120;

/** Writes what a search has found, in the form of grep: a key stands for a file. */
export class FoundOutput {
  readonly #call: Call;
  readonly #records: Records;
  readonly #hasContext: boolean;
  readonly #isSeen: boolean;
  #hasLines = false;

  constructor(call: Call, records: Records, hasContext: boolean) {
    this.#call = call;
    this.#records = records;
    this.#hasContext = hasContext;
    this.#isSeen = call.terminal.outIsTerminal() && !call.values.bool("hex");
  }

  writeKey(key: Uint8Array): void {
    this.#records.write(
      () => ({ key }),
      () => [key, "\n"],
    );
  }

  write({ key, isKeySelected, lines, isBinary }: Found): void {
    const { values } = this.#call;
    if (values.bool("count")) {
      const count = Number(isKeySelected) + lines.filter(({ isSelected }) => isSelected).length;
      this.#records.write(
        () => ({ key, count }),
        () => [key, `:${count}\n`],
      );
      return;
    }
    if (isKeySelected) this.writeKey(key);
    if (isBinary && this.#records.isText && !values.bool("text")) {
      this.#records.tell([key, ": binary value matches\n"]);
      return;
    }
    for (const [at, line] of lines.entries()) {
      const isApart = lines[at - 1]?.number !== line.number - 1;
      if (this.#hasContext && this.#hasLines && isApart) this.#records.tell(["--\n"]);
      this.#hasLines = true;
      const parts = values.bool("only-matching") ? onlyMatches(line) : [line];
      for (const part of parts) this.#writeLine(key, part);
    }
  }

  #writeLine(key: Uint8Array, line: FoundLine): void {
    const { number, text, isSelected } = line;
    const sign = isSelected ? ":" : "-";
    const place = this.#call.values.bool("line-number") ? `${sign}${number}${sign}` : sign;
    this.#records.write(
      () => ({ key, line: number, text: encodeText(text), context: !isSelected || undefined }),
      () => [key, place, this.#isSeen ? this.#highlighted(line) : encodeText(text), "\n"],
    );
  }

  /** A value of a megabyte can be one line, so only the part around the first match is shown. */
  #highlighted({ text, spans }: FoundLine): string {
    const [start, end] = spans[0] ?? [0, 0];
    const isLong = text.length > 3 * AROUND_CHARACTERS;
    const until = isLong ? end + AROUND_CHARACTERS : text.length;
    const parts = [
      printableLine(cut(text.slice(0, start), isLong ? start - AROUND_CHARACTERS : 0, start)),
    ];
    let done = start;
    for (const [from, to] of spans.filter(([, to]) => to <= until)) {
      const match = inColour("red", printableLine(text.slice(from, to)), this.#call.environment);
      parts.push(printableLine(text.slice(done, from)), match);
      done = to;
    }
    return parts.join("") + printableLine(cut(text.slice(done), 0, until - done));
  }
}

function onlyMatches(line: FoundLine): FoundLine[] {
  return line.spans.map(([start, end]) => {
    const text: ByteText = line.text.slice(start, end);
    return { ...line, text, spans: [[0, text.length]] };
  });
}
