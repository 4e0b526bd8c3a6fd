// SPDX-License-Identifier: Apache-2.0
//
// Log lines about the store, in etcd's words: programs wait for them.

import type { LogFields, Logger } from "../../../base/contracts/logger.ts";
import { durationText } from "../../../base/duration-text.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import type { Backend } from "../../../core/backend/index.ts";
import type { MvccStore } from "../../../core/mvcc/index.ts";
import type { DiskObserver } from "../../replica/index.ts";

const CALLER = "assembly/logs/store-log.ts";

export function sizeFields(backend: Pick<Backend, "sizeBytes" | "sizeInUseBytes">): LogFields {
  const [whole, inUse] = [backend.sizeBytes(), backend.sizeInUseBytes()];
  return {
    "current-db-size-bytes": whole,
    "current-db-size": siBytes(whole),
    "current-db-size-in-use-bytes": inUse,
    "current-db-size-in-use": siBytes(inUse),
  };
}

/** Also logs each compaction that is done. */
export function logCompactions(
  observer: DiskObserver,
  store: Pick<MvccStore, "compactRevision" | "compactedRows">,
  backend: Backend,
  logger: Logger,
): DiskObserver {
  let toldRows = store.compactedRows;
  const finished = (durationMs: number, unixMs: number): void => {
    observer.compaction.finished(durationMs, unixMs);
    logger.log("info", CALLER, "finished scheduled compaction", {
      "compact-revision": store.compactRevision,
      took: durationText(durationMs),
      "number-of-keys-compacted": store.compactedRows - toldRows,
      ...sizeFields(backend),
    });
    toldRows = store.compactedRows;
  };
  return { ...observer, compaction: { ...observer.compaction, finished } };
}
