// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const folders = new Set<TemporaryFolder>();

function removeAll(): void {
  for (const folder of folders) folder.remove();
}

/** A folder that goes with the program, at the latest. */
export class TemporaryFolder {
  readonly path = mkdtempSync(join(tmpdir(), "etcdx-"));

  constructor() {
    if (folders.size === 0) process.on("exit", removeAll);
    folders.add(this);
  }

  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
    folders.delete(this);
    if (folders.size === 0) process.off("exit", removeAll);
  }
}
