// SPDX-License-Identifier: Apache-2.0

import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Disk, DiskFile } from "../base/contracts/disk.ts";
import { FILE_MODE } from "../base/file-modes.ts";

/** An empty file in the temporary directory, which vanishes however the process ends. */
export function namelessFile(disk: Disk): DiskFile {
  const path = join(tmpdir(), `etcdx-${randomUUID()}`);
  const file = disk.open(path, "create-exclusive", FILE_MODE);
  disk.removeFile(path);
  return file;
}
