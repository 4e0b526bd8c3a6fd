// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../../api/gen/etcdserverpb.ts";
import { counted } from "../../../base/counted.ts";
import { prefixRange } from "../../../base/key-range.ts";
import type { Call } from "../../../cli/command.ts";
import { type Session, withClient } from "../../../cli/connect.ts";
import { CommandFailure } from "../../../cli/failures/exit-code.ts";

/** The answer has been printed, so the hint is not worth a longer wait. */
const WAIT_MS = 1000;

/** After a `get` of a key that does not exist, tells if it is the prefix of others. */
export async function tellOfPrefix(
  { positional, terminal }: Call,
  session: Session,
  { revision }: { readonly revision?: number | undefined },
): Promise<void> {
  const { onWait: _, ...options } = session.options;
  const range = prefixRange(positional[0] ?? "");
  const request = { ...range, revision: revision ?? 0, countOnly: true, serializable: true };
  try {
    const { count } = await withClient({ ...options, dialTimeoutMs: WAIT_MS }, (client) =>
      client.call(KVService.range, request, { deadlineMs: Date.now() + WAIT_MS }),
    );
    if (count === 0) return;
    const keys = `${counted(count, "key")} ${count === 1 ? "has" : "have"}`;
    terminal.error(`no such key, but ${keys} this prefix: add --prefix, or use ls\n`);
  } catch (error) {
    // The user may have the permission for the key alone.
    if (!(error instanceof CommandFailure)) throw error;
  }
}
