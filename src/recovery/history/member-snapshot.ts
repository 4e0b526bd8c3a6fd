// SPDX-License-Identifier: Apache-2.0

import { tmpdir } from "node:os";
import { MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { DiskError, type DiskFile } from "../../base/contracts/disk.ts";
import type { Reporter } from "../../base/contracts/reporter.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { siBytes } from "../../base/si-bytes.ts";
import { type Client, RpcError, snapshotStream, snapshotTimeoutMs } from "../../client/index.ts";
import { diskSpace } from "../../platform/disk-space.ts";
import { namelessFile } from "../../platform/nameless-file.ts";
import { NodeDisk } from "../../platform/node-disk.ts";

/** The temporary directory may be on the member's own volume, which must not fill up. */
const FREE_SPACE_FACTOR = 2;
/** A smaller snapshot ends before a defragmentation that waits for it makes requests time out. */
const WARNED_BYTES_MIN = 32 * 1024 * 1024;

/**
 * Downloads a snapshot into a file without a name, which vanishes however the command ends.
 * Returns the reason instead if this user or machine cannot have one.
 */
export async function memberSnapshot(
  client: Client,
  patienceMs: number,
  report: (done: number, total: number) => void,
  reporter: Pick<Reporter, "note">,
): Promise<DiskFile | string> {
  const [disk, directory] = [new NodeDisk(), tmpdir()];
  let file: DiskFile | undefined;
  let [size, lastPieceMs, pauseMs, deadlineMs] = [0, Date.now(), 0, Infinity];
  try {
    const asking = { deadlineMs: Date.now() + patienceMs, repeatable: true, isOptional: true };
    const { dbSize } = await client.call(MaintenanceService.status, {}, asking);
    file = namelessFile(disk);
    const { usedBytes, limitBytes } = diskSpace(directory);
    if (limitBytes - usedBytes < FREE_SPACE_FACTOR * dbSize) {
      file.close();
      return `${directory} has less than ${siBytes(FREE_SPACE_FACTOR * dbSize)} free; set TMPDIR`;
    }
    if (dbSize >= WARNED_BYTES_MIN)
      reporter.note(
        `this downloads a snapshot of ${siBytes(dbSize)}; do not defragment the member meanwhile, or its requests wait for the download`,
      );
    deadlineMs = Date.now() + Math.max(snapshotTimeoutMs(dbSize), patienceMs);
    await snapshotStream(
      client,
      { deadlineMs },
      {
        onConnected: () => {},
        onPiece: ({ blob, remainingBytes }) => {
          file?.write(blob, size);
          size += blob.length;
          report(size, size + remainingBytes);
          [lastPieceMs, pauseMs] = [Date.now(), Math.max(pauseMs, Date.now() - lastPieceMs)];
        },
      },
    );
    return file;
  } catch (error) {
    file?.close();
    if (error instanceof DiskError) return `${error.message}; set TMPDIR`;
    if (!(error instanceof RpcError)) throw error;
    if (error.code === GrpcCode.unimplemented) return "the endpoint serves none";
    if (/permission denied/.test(error.details)) return "it needs the root role";
    if (Date.now() < deadlineMs) throw error;
    const isSteady = Math.max(pauseMs, Date.now() - lastPieceMs) < patienceMs;
    if (isSteady) return "the connection is too slow; raise --command-timeout";
    const text = `a snapshot timed out after ${siBytes(size)}, because this command or the member was paused; try again`;
    throw new OperatingError(text, { cause: error });
  }
}
