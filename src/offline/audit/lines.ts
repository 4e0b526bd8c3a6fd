// SPDX-License-Identifier: Apache-2.0

import { createReadStream } from "node:fs";
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { errorCode, systemErrorText } from "../../base/system-error.ts";
import { encodingOf } from "../../base/text-encoding.ts";

/** A file cannot be searched. */
export class AuditFileError extends Error {}

/** The bytes of a file, decompressed if they are gzip. */
async function* bytesOf(path: string): AsyncGenerator<Buffer> {
  const chunks: AsyncIterableIterator<Buffer> = createReadStream(path)[Symbol.asyncIterator]();
  const { done, value: first } = await chunks.next();
  if (done === true) return;
  const all = (async function* () {
    yield first;
    yield* chunks;
  })();
  const isGzip = first[0] === 0x1f && first[1] === 0x8b;
  // An error also ends the last stream, whose reader gets it.
  yield* isGzip ? pipeline(Readable.from(all), createGunzip(), () => {}) : all;
}

/** @param lengthMax the rest of a longer line is not kept */
export async function* linesOf(
  path: string,
  lengthMax: number,
  reportLack: (text: string) => void,
): AsyncGenerator<readonly string[]> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let rest = "";
  try {
    for await (const chunk of bytesOf(path)) {
      decoder ??= new TextDecoder(encodingOf(chunk));
      const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
      rest = (lines.pop() ?? "").slice(0, lengthMax);
      yield lines;
    }
  } catch (error) {
    if (errorCode(error) !== "Z_BUF_ERROR") {
      throw new AuditFileError(`cannot read ${path}: ${systemErrorText(error)}`);
    }
    reportLack(`${path} is an incomplete gzip file; its end is missing`);
  }
  yield [rest];
}
