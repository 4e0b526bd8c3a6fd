// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { KVService } from "../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../cli/command.ts";
import { openTimedSession, printAnswer, withClient } from "../../cli/connect.ts";
import { deletion, RANGE_WARNING_MS, refuseWideDeletion } from "../../cli/ctl/kv-requests.ts";
import { ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag } from "../../cli/flags/flag.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";

export const del = command({
  words: ["del"],
  group: CtlGroup.keyValue,
  summary: "Deletes a key or a range of keys",
  examples: ["del greeting", "del --prefix /app/cache/"],
  synopsis: "del [options] <key> [range_end]",
  args: {
    key: { name: "key", required: true, description: "key, or start of the range" },
    range_end: { name: "range_end", description: "end of the range, exclusive" },
  },
  flags: {
    prefix: boolFlag("delete all keys with this prefix"),
    "prev-kv": boolFlag("return the deleted keys and values"),
    "from-key": boolFlag("delete all keys greater than or equal to the key, in byte order"),
    range: boolFlag("confirm the delete of a range from key to range_end"),
  },
  ownFlags: {
    "dry-run": boolFlag("show which keys would be deleted, without deleting them"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { request, warning } = deletion(call);
  if (call.values.ownBool("dry-run")) {
    return (await import("./del/del-dry-run.ts")).delDryRun(call, request);
  }
  if (call.program.isExact !== true) refuseWideDeletion(call);
  if (warning !== "") {
    call.terminal.error(warning);
    await delay(RANGE_WARNING_MS);
  }
  const session = await openTimedSession(call);
  const { deadlineMs } = session;
  const response = await withClient(session.options, (client) =>
    client.call(KVService.deleteRange, request, { deadlineMs }),
  );
  printAnswer(call.terminal, session.format, session.printer.del, response);
  return ExitCode.success;
}
