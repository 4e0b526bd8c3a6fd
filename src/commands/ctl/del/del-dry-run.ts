// SPDX-License-Identifier: Apache-2.0

import { counted } from "../../../base/counted.ts";
import type { KeyRange } from "../../../base/key-range.ts";
import type { Call } from "../../../cli/command.ts";
import { openSession } from "../../../cli/connect.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { withKeys } from "../../../cli/keys/open-keys.ts";
import { Records } from "../../../cli/keys/records.ts";

/** Lists the keys that a deletion would remove, without deleting. */
export async function delDryRun(call: Call, range: KeyRange): Promise<number> {
  const session = await openSession(call);
  const records = await Records.open(call, session.format);
  let count = 0;
  await withKeys(call, session, { range, revision: 0, snapshot: "" }, async (source) => {
    for await (const kvs of source.pieces(range, true)) {
      count += kvs.length;
      for (const kv of kvs) {
        records.write(
          () => ({ key: kv.key }),
          () => [kv.key, "\n"],
        );
      }
    }
  });
  records.tell([`${counted(count, "key")} would be deleted (dry run)\n`]);
  records.flush();
  return ExitCode.success;
}
