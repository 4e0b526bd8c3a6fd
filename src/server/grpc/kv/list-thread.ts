// SPDX-License-Identifier: Apache-2.0
//
// Reads long lists from the store on disk, so that other clients do not wait for them.

import { parentPort, workerData } from "node:worker_threads";
import { errorText } from "../../../base/error-text.ts";
import { freeBytes } from "../../../base/free-bytes.ts";
import { WireWriter } from "../../../base/wire-writer.ts";
import { openLmdbView } from "../../../core/backend/index.ts";
import { type PairSink, readCommittedPairs, type UnreadRange } from "../../../core/mvcc/index.ts";
import { PAGE_BYTES } from "./answer-pages.ts";
import { writePair } from "./kv-encoding.ts";

export interface ListJob extends UnreadRange {
  /** Reading stops after more than this. */
  readonly bytesMax: number;
}

export interface ListPages {
  readonly count: number;
  /** The encoded pairs. */
  readonly pages: readonly Uint8Array<ArrayBuffer>[];
}

export interface ListAnswer {
  /**
   * The bytes that were read, if they exceed the limit. Undefined if the revision cannot be read on
   * disk, or if reading failed.
   */
  readonly list: ListPages | number | undefined;
  readonly error: string | undefined;
}

const directory: string = workerData;

function read({ bytesMax, ...range }: ListJob): ListAnswer["list"] {
  const pages: Uint8Array<ArrayBuffer>[] = [];
  const writer = new WireWriter(2 * PAGE_BYTES);
  let bytes = 0;
  const take = (): void => {
    if (writer.length > 0) pages.push(new Uint8Array(writer.view()));
    bytes += writer.length;
    writer.reset();
  };
  const view = openLmdbView(directory);
  try {
    const sink: PairSink = (buffer, start, end) => {
      writePair(writer, buffer, start, end);
      if (writer.length >= PAGE_BYTES) take();
    };
    const count = readCommittedPairs(view, range, sink, () => bytes <= bytesMax);
    take();
    if (count === undefined) return undefined;
    if (bytes <= bytesMax) return { count, pages };
    for (const page of pages) freeBytes(page);
    return bytes;
  } finally {
    view.close();
    freeBytes(writer.view());
  }
}

function answer(job: ListJob): ListAnswer {
  try {
    return { list: read(job), error: undefined };
  } catch (error) {
    return { list: undefined, error: errorText(error) };
  }
}

parentPort?.on("message", (job: ListJob) => {
  const answered = answer(job);
  const memory =
    typeof answered.list === "object" ? answered.list.pages.map(({ buffer }) => buffer) : [];
  parentPort?.postMessage(answered, memory);
});
