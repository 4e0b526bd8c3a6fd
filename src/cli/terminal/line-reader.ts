// SPDX-License-Identifier: Apache-2.0

import { type ByteText, decodeBytes } from "../../base/byte-text.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import type { Terminal } from "./terminal.ts";

const NEWLINE = 0x0a;
/** Of a line, or of a value from the standard input. A request has at most 1.5 MiB by default. */
const BYTES_MAX = 128 << 20;

function checkSize(bytes: number, what: string): void {
  if (bytes > BYTES_MAX)
    throw new CommandFailure(
      ExitCode.invalidInput,
      `${what} is longer than ${BYTES_MAX >> 20} MiB; check that this is the right file`,
    );
}

/** Cuts chunks into lines. The chunks of a line are joined once, when its newline arrives. */
class LineSplitter {
  #begun: Uint8Array[] = [];
  #begunBytes = 0;

  *lines(chunk: Uint8Array): Generator<ByteText> {
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      const last = chunk.subarray(start, end);
      yield decodeBytes(this.#begun.length === 0 ? last : Buffer.concat([...this.#begun, last]));
      [this.#begun, this.#begunBytes] = [[], 0];
      start = end + 1;
    }
    if (start < chunk.length) this.#begun.push(chunk.subarray(start));
    this.#begunBytes += chunk.length - start;
    checkSize(this.#begunBytes, "a line of the input");
  }
}

/** Reads the standard input line by line. */
export class LineReader {
  readonly #lines: Iterator<ByteText, void>;

  constructor(terminal: Terminal) {
    this.#lines = (function* () {
      const splitter = new LineSplitter();
      for (let chunk = terminal.read(); chunk; chunk = terminal.read())
        yield* splitter.lines(chunk);
    })();
  }

  /** The next line without its newline; undefined at the end, even after an incomplete line. */
  line(): ByteText | undefined {
    return this.#lines.next().value ?? undefined;
  }
}

/**
 * Lines of the standard input without their newlines, as they arrive; an incomplete one is dropped.
 */
export async function* inputLines(terminal: Pick<Terminal, "input">): AsyncGenerator<ByteText> {
  const splitter = new LineSplitter();
  for await (const chunk of terminal.input()) yield* splitter.lines(chunk);
}

/** The rest of the input after the lines that were read. */
export function readRest(terminal: Terminal): Uint8Array {
  const chunks: Uint8Array[] = [];
  for (let [chunk, bytes] = [terminal.read(), 0]; chunk; chunk = terminal.read()) {
    chunks.push(chunk);
    bytes += chunk.length;
    checkSize(bytes, "the input");
  }
  return Buffer.concat(chunks);
}
