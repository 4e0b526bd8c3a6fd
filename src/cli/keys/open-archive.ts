// SPDX-License-Identifier: Apache-2.0

import type { KeyRange } from "../../base/key-range.ts";
import { readArchive, type WithArchive } from "../../recovery/history/archive.ts";
import { otherTimelines } from "../../recovery/history/archive-choice.ts";
import type { KeySource } from "../../recovery/history/key-source.ts";
import type { ArchiveSource } from "../../recovery/read/choose-timeline.ts";
import type { Call } from "../command.ts";
import { longWork } from "../util/long-work.ts";

/** Reads archives with a line of progress, and deletes the decrypted store also after a signal. */
export function archiveReader(call: Call): WithArchive {
  return (work) =>
    longWork(call, { isOfEtcd: false }, ({ report, signal }, clearProgress) =>
      readArchive({ report, signal }, clearProgress, work),
    );
}

/** Runs work on the archived keys of a revision or a time. */
export function withArchivedKeys<T>(
  call: Call,
  source: ArchiveSource,
  range: KeyRange,
  work: (keys: KeySource) => Promise<T>,
): Promise<T> {
  return archiveReader(call)(async (archive) => {
    const { notices } = await archive.open(source);
    await archive.requireExact(source.target, source.flag ?? "--at", { range });
    for (const text of [...notices, ...otherTimelines(source)]) call.reporter.note(text);
    return work(archive);
  });
}
