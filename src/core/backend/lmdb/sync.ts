// SPDX-License-Identifier: Apache-2.0

import { closeSync, fsyncSync, openSync } from "node:fs";
import { syncOpenFlags } from "../../../base/sync-open-flags.ts";

/** Makes a file, or the entries of a directory, durable. */
export function syncPath(path: string): void {
  const descriptor = openSync(path, syncOpenFlags());
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
