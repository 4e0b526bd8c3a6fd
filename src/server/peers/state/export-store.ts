// SPDX-License-Identifier: Apache-2.0

import { type Backend, spaceLeft } from "../../../core/backend/index.ts";
import { type ExportForm, StoreExport } from "../../../member/conversion/index.ts";
import type { DataPaths } from "../../bootstrap/index.ts";
import type { Member } from "../../replica/index.ts";
import type { StateStream } from "./snapshot-post.ts";

/** Asked for at a time, ahead of the client; a handful of them is held per snapshot. */
const CHUNK_BYTES = 512 * 1024;
/** Replaces `CHUNK_BYTES` for a page snapshot, which needs less work. */
const PAGES_CHUNK_BYTES = 1024 * 1024;

/** Exports the store of a running member, by default as a database of etcd, once `commit` has resolved. */
export function storeExporter(
  paths: DataPaths,
  member: Member,
  backend: Backend,
): (
  form?: ExportForm,
  recipients?: readonly string[],
  commit?: () => Promise<void>,
) => Promise<StateStream & { readonly revision: number }> {
  return async (wanted = "database", recipients = [], commit = () => member.commitStore()) => {
    member.storeHealth.rejectIfInDoubt();
    await commit();
    // The receiver of a database builds its own index; this one may not have been checked yet.
    const form = backend.hasAllChecksums ? wanted : "database";
    const chunkBytes = form === "pages" ? PAGES_CHUNK_BYTES : CHUNK_BYTES;
    const job = { form, chunkBytes, recipients };
    const started = await StoreExport.start(backend, job, () => spaceLeft(paths.member));
    return {
      isPageSnapshot: form === "pages",
      sizeBytes: started.sizeBytes,
      snapshot: started.snapshot,
      revision: started.revision,
      next: () => started.export.next(),
      close: () => started.export.close(),
    };
  };
}
