// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../../api/gen/mvccpb.ts";
import { OperatingError } from "../../../base/operating-error.ts";
import type { Call } from "../../../cli/command.ts";
import type { Session } from "../../../cli/connect.ts";
import { withWrites } from "../../../cli/keys/open-writes.ts";
import type { Write } from "../../../recovery/changes/object-write.ts";
import { writesIn } from "../../../recovery/changes/read-writes.ts";

export interface WantedVersion {
  readonly call: Call;
  readonly session: Session;
  readonly key: Uint8Array;
  readonly now: KeyValue | undefined;
  /** 0 for the version before the key's last change. */
  readonly revision: number;
}

/**
 * What a key had before its last change, or at a revision, which the cluster has compacted.
 * @param revision 0 for the last change
 */
export async function archivedVersion(wanted: WantedVersion): Promise<KeyValue | undefined> {
  const { call, now, revision } = wanted;
  const { found, gap, hasPoint } = await followingWrite(wanted);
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
}

/** The write that has replaced the wanted version, and a gap that may hide another. */
function followingWrite({ call, session, key, now, revision }: WantedVersion) {
  return withWrites(call, session, async (sources) => {
    let found = undefined as Write | undefined;
    let gap = undefined as string | undefined;
    const stream = writesIn({ ...sources, onGap: () => {} }, { key });
    const { hasPoint } = await stream(
      { kind: "revision", revision: revision || (now?.modRevision ?? 1) },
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
    return { found, gap, hasPoint };
  });
}
