// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { type KeyRange, prefixRange } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { isRpcError } from "../../client/index.ts";
import type { WriteSources } from "../../recovery/changes/read-writes.ts";
import { listArchive, sourceOf } from "../../recovery/history/archive-choice.ts";
import type { HistorySources } from "../../recovery/history/joined-history.ts";
import { RevisionTimes } from "../../recovery/history/revision-times.ts";
import { callOptions } from "../../recovery/undo/undo-request.ts";
import type { Call } from "../command.ts";
import { durationMs, type Session, withClient } from "../connect.ts";
import { badArguments } from "../failures/exit-code.ts";
import { savedArchiveOf } from "../flags/recovery-flags.ts";
import { archiveReader } from "./open-archive.ts";
import { historyOf } from "./open-history.ts";

type ArchiveUse = "required" | "optional" | "unused";

/**
 * Runs work with the cluster's history and with its archive, if the flags or the context name one.
 * @param archive `optional` accepts a location that has no backup yet
 */
export async function withWrites<T>(
  call: Call,
  session: Session,
  work: (sources: HistorySources) => Promise<T>,
  archive: ArchiveUse = "required",
): Promise<T> {
  const archived = await archiveSources(call, archive);
  const options = { ...session.options, waitsForRateLimits: true };
  return withClient(options, (client) =>
    RevisionTimes.with(options, (times) => {
      const patienceMs = durationMs(call.values, "command-timeout");
      return work({
        ...archived,
        cluster: { client, patienceMs, times, history: historyOf(call, session, client) },
      });
    }),
  );
}

/** The archive alone. */
export async function archivedWrites(call: Call): Promise<WriteSources> {
  const sources = await archiveSources(call, "required");
  if (sources.listed === undefined)
    throw badArguments("--archive-only needs --from, or a context with backups");
  return { ...sources, cluster: undefined };
}

async function archiveSources(call: Call, use: ArchiveUse): Promise<Omit<WriteSources, "cluster">> {
  const location = use === "unused" ? undefined : savedArchiveOf(call.values);
  const listed = location && (await listArchive(location));
  // This names the cause if there are no backups.
  if (use === "required" && listed?.all.backups.length === 0)
    sourceOf(listed, { kind: "latest" }, "--from");
  return { listed, withArchive: archiveReader(call), reporter: call.reporter };
}

/** A change can span prefixes, so all keys are read, unless the user may read only this prefix. */
export async function readableRange({ cluster }: WriteSources, prefix: string): Promise<KeyRange> {
  const all = prefixRange("");
  if (cluster === undefined) return all;
  try {
    const options = { ...callOptions(cluster), repeatable: true, isOptional: true };
    await cluster.client.call(
      KVService.range,
      // The permission is checked before the revision, and a future one spares the member a count of all keys.
      { ...all, countOnly: true, serializable: true, revision: Number.MAX_SAFE_INTEGER },
      options,
    );
    return all;
  } catch (error) {
    if (isRpcError(error, rpcErrors.futureRev)) return all;
    if (!isRpcError(error, rpcErrors.permissionDenied)) throw error;
    if (prefix !== "") return prefixRange(prefix);
    throw new OperatingError(
      "permission denied: this user may not read all keys; add --prefix with a prefix that it may read",
    );
  }
}
