// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../../api/gen/mvccpb.ts";
import { OperatingError } from "../../../base/operating-error.ts";
import type { Call } from "../../../cli/command.ts";
import type { Session } from "../../../cli/connect.ts";
import { withWrites } from "../../../cli/keys/open-writes.ts";
import type { Write } from "../../../recovery/changes/object-write.ts";
import { readWrites } from "../../../recovery/changes/read-writes.ts";

/**
 * What a key had before its last change, or at a revision, which the cluster has compacted.
 * @param revision 0 for the last change
 */
export function archivedVersion(
  call: Call,
  session: Session,
  key: Uint8Array,
  now: KeyValue | undefined,
  revision: number,
) {
  return withWrites(call, session, async (sources) => {
    let found = undefined as Write | undefined;
    const start = revision || (now?.modRevision ?? 1);
    let gap = undefined as string | undefined;
    const { hasPoint } = await readWrites(
      { ...sources, onGap: () => {} },
      { key },
      { kind: "revision", revision: start },
      {
        add: ([write]) => {
          if (write === undefined || (revision > 0 && found !== undefined)) return;
          if (write.revision > revision) found = write;
          if (revision === 0) gap = undefined;
        },
        interrupt: ({ text }) => {
          if (revision === 0 || found === undefined) gap = text;
        },
      },
    );
    // A version that has lasted until now has no later write.
    if (revision > 0 && now !== undefined && now.modRevision <= revision) return now;
    const isLast = found !== undefined && found.after?.modRevision === now?.modRevision;
    if (found === undefined || (revision > 0 ? !hasPoint : !isLast))
      throw new OperatingError(
        `neither the cluster nor the archive has that change of the key${gap ? `: ${gap}` : ""}`,
      );
    const isProven =
      revision > 0
        ? found.before !== undefined && found.before.modRevision <= revision
        : now !== undefined;
    if (gap !== undefined && !isProven)
      call.reporter.refuseUnlessForced(`the key may have had other versions: ${gap}`);
    return found.before;
  });
}
