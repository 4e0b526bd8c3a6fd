// SPDX-License-Identifier: Apache-2.0
//
// Rewrites a stopped member's store without gaps. Both kinds of store are copied to a new file,
// which is synced and renamed over the old one; until then the old one is unchanged. Leftovers of a
// killed process are removed by the next one.

import { join } from "node:path";
import type { Disk } from "../base/contracts/disk.ts";
import { OperatingError } from "../base/operating-error.ts";
import { CorruptionError, lmdbFormat } from "../core/backend/index.ts";
import { rebuildDerivedTables } from "../member/conversion/index.ts";
import { StoppedError } from "../member/conversion/work-thread.ts";
import { systemClock } from "../platform/system-clock.ts";
import { type BuildHooks, buildInWorker } from "./build/build-in-worker.ts";
import { REMEDY_RESTORE } from "./finding.ts";
import {
  type MemberRequest,
  openStore,
  type StoppedMember,
  withStoppedMember,
} from "./stopped-member.ts";

const COPY_SUFFIX = ".compacting";
/** How often the size of the copy is checked, for the progress. */
const COPY_LOOK_MS = 30;

export interface DefragmentHooks extends BuildHooks {
  /** Called at the start with the store and its size in bytes. */
  readonly begun: (path: string, bytes: number) => void;
  /** Called at the end. */
  readonly done: (path: string, bytesBefore: number, bytes: number) => void;
}

/**
 * Rejects with an `OperatingError` on failure, or with a `StoppedError` when aborted. `build` copies
 * an etcd database.
 */
export async function defragmentMember(
  disk: Disk,
  request: MemberRequest,
  hooks: DefragmentHooks,
  build: typeof buildInWorker = buildInWorker,
): Promise<void> {
  await withStoppedMember(disk, request, (member) =>
    member.kind === "go"
      ? defragmentDatabase(disk, member, hooks, build)
      : defragmentStore(disk, member, hooks),
  );
}

/** Defragments our store by copying only its rows, which also repairs its derived tables. */
export async function rebuildMemberIndex(
  disk: Disk,
  request: MemberRequest,
  hooks: Pick<DefragmentHooks, "begun" | "done">,
): Promise<void> {
  await withStoppedMember(disk, request, async ({ kind, path, paths }) => {
    if (kind === "go") {
      throw new OperatingError(
        `${path} is a database of etcd, which stores no index; omit --rebuild-index`,
      );
    }
    const size = (): number => disk.stat(paths.storeFile)?.size ?? 0;
    const before = size();
    hooks.begun(path, before);
    try {
      await rebuildDerivedTables(disk, paths.store, systemClock);
    } catch (cause) {
      if (!(cause instanceof CorruptionError)) throw cause;
      const text = `the rows of ${paths.storeFile} are corrupt: ${cause.message}; ${REMEDY_RESTORE}`;
      throw new OperatingError(text, { cause });
    }
    hooks.done(path, before, size());
  });
}

async function defragmentDatabase(
  disk: Disk,
  { paths, path, spelling }: StoppedMember,
  hooks: DefragmentHooks,
  build: typeof buildInWorker,
): Promise<void> {
  const from = paths.goDatabase;
  const to = `${from}${COPY_SUFFIX}`;
  const size = (): number => disk.stat(from)?.size ?? 0;
  const before = size();
  disk.removeTree(to);
  hooks.begun(path, before);
  try {
    await build({ kind: "defragment", spelling, from, to }, hooks);
    disk.rename(to, from);
  } finally {
    disk.removeTree(to);
  }
  disk.syncDirectory(paths.snap);
  hooks.done(path, before, size());
}

async function defragmentStore(
  disk: Disk,
  member: StoppedMember,
  hooks: DefragmentHooks,
): Promise<void> {
  const { signal, report } = hooks;
  const { store, storeFile } = member.paths;
  const readBytes = disk.stat(storeFile)?.size ?? 0;
  // The amount to copy is known once the store is open.
  const backend = await openStore(disk, member, (done, total) => report(done, 2 * total));
  const copyBytes = backend.sizeInUseBytes();
  const copy = join(`${store}${COPY_SUFFIX}`, lmdbFormat.DATA_FILE);
  const look = watchSize(disk, copy, (bytes) => {
    report(readBytes + Math.min(bytes, copyBytes), readBytes + copyBytes);
  });
  let closing: Promise<void> | undefined;
  const stop = (): void => {
    closing = backend.close();
  };
  signal.addEventListener("abort", stop);
  try {
    const before = backend.sizeBytes();
    hooks.begun(member.path, before);
    await backend.defragment();
    hooks.done(member.path, before, backend.sizeBytes());
  } catch (cause) {
    throw signal.aborted ? new StoppedError("stopped") : cause;
  } finally {
    clearInterval(look);
    signal.removeEventListener("abort", stop);
    await (closing ?? backend.close());
  }
}

/**
 * Reports the size of a growing file until the timer is cleared; at the end it has another name.
 */
function watchSize(disk: Disk, path: string, tell: (bytes: number) => void): NodeJS.Timeout {
  let size = 0;
  return setInterval(() => {
    size = disk.stat(path)?.size ?? size;
    tell(size);
  }, COPY_LOOK_MS);
}
