// SPDX-License-Identifier: Apache-2.0
//
// A recorded history of etcd, and the command that has made each of its revisions.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";

export const RECORDINGS = join(import.meta.dirname, "recordings");

/** The key and the value are binary strings. A delete has no value. */
export interface RecordedWrite {
  readonly revision: number;
  /** When a watch has received it, which is also the time that `etcdx backup` archives. */
  readonly unixMs: number;
  readonly key: string;
  readonly value?: string;
  readonly lease?: string;
}

export interface Command {
  readonly text: string;
  /** As which user it has sent its requests. */
  readonly user?: string;
  /** The setup is not scored. */
  readonly actor: "person" | "gitops" | "setup";
  /** Those that its own requests have written, without the reactions of controllers. */
  readonly revisions: number[];
}

export interface Recording {
  /** From the first revision on. */
  readonly writes: readonly RecordedWrite[];
  readonly commands: readonly Command[];
  /** The lines of the API server's audit log for requests that write. Early recordings have none. */
  readonly audit?: readonly string[] | undefined;
}

export function saveRecording(name: string, recording: Recording): void {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  const bytes = brotliCompressSync(JSON.stringify(recording), { params });
  writeFileSync(join(RECORDINGS, `${name}.json.br`), bytes);
}

export function loadRecording(name: string): Recording {
  const bytes = readFileSync(join(RECORDINGS, `${name}.json.br`));
  return JSON.parse(brotliDecompressSync(bytes).toString());
}
