// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../cli/command.ts";
import { openTimedSession, printAnswer, withClient } from "../../cli/connect.ts";
import { rangeRequest } from "../../cli/ctl/kv-requests.ts";
import { badArguments, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, int64Flag, textFlag } from "../../cli/flags/flag.ts";
import { rejectExtraWords } from "../../cli/flags/ignored-input.ts";
import { decodeFlag, storedKeyFlags } from "../../cli/flags/key-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { rangeParts } from "../../cli/print/range-parts.ts";
import { isInteractive } from "../../cli/terminal/interactive.ts";
import { rangeStream } from "../../client/index.ts";

export const get = command({
  words: ["get"],
  group: CtlGroup.keyValue,
  summary: "Gets a key or a range of keys",
  examples: [
    "get greeting",
    "get --prefix /app/ --keys-only",
    "get /registry/pods/default/web --decode k8s",
  ],
  synopsis: "get [options] <key> [range_end]",
  args: {
    key: { name: "key", required: true, description: "key, or start of the range" },
    range_end: { name: "range_end", description: "end of the range, exclusive" },
  },
  flags: {
    consistency: textFlag("l for linearizable reads, s for serializable reads", {
      value: "l",
      choices: ["l", "s"],
    }),
    order: textFlag("sort order, ASCEND or DESCEND", {
      choices: ["ASCEND", "DESCEND"],
    }),
    "sort-by": textFlag("sort by CREATE, KEY, MODIFY, VALUE or VERSION", {
      choices: ["CREATE", "KEY", "MODIFY", "VALUE", "VERSION"],
    }),
    limit: int64Flag("maximum number of keys to return, 0 for all"),
    prefix: boolFlag("get all keys with this prefix"),
    "from-key": boolFlag("get all keys greater than or equal to the key, in byte order"),
    rev: int64Flag("read at this revision"),
    "keys-only": boolFlag("return only keys, without values"),
    "count-only": boolFlag("return only the number of keys"),
    "print-value-only": boolFlag("print only values, in the simple format"),
    "min-create-rev": int64Flag("skip keys created before this revision"),
    "max-create-rev": int64Flag("skip keys created after this revision"),
    "min-mod-rev": int64Flag("skip keys last modified before this revision"),
    "max-mod-rev": int64Flag("skip keys last modified after this revision"),
    stream: boolFlag("stream the response in chunks"),
  },
  ownFlags: { ...storedKeyFlags, decode: decodeFlag },
  run,
});

async function run(call: Call): Promise<number> {
  if (call.program.isExact !== true) rejectExtraWords(call.positional, 2);
  const { values, terminal } = call;
  const request = rangeRequest(call);
  const valueOnly = values.bool("print-value-only");
  const isStored = Object.keys(storedKeyFlags).some((name) =>
    name === "snapshot" ? values.ownText(name) !== "" : values.changed(name),
  );
  const session = await openTimedSession(call, { valueOnly, ignoresCurrentContext: isStored });
  const options = { deadlineMs: session.deadlineMs, repeatable: true };
  const response = isStored
    ? await (await import("./get/stored-range.ts")).storedRange(call, session, request)
    : await withClient(session.options, (client) =>
        values.bool("stream")
          ? rangeStream(client, request, options)
          : client.call(KVService.range, request, options),
      );
  // etcdctl sends the request first and checks the format afterwards.
  if (values.bool("count-only") && session.format !== "fields") {
    throw badArguments("--count-only is only for `--write-out=fields`");
  }
  if (valueOnly && session.format !== "simple") {
    throw badArguments("print-value-only is only for `--write-out=simple`");
  }
  for (const part of rangeParts(response))
    printAnswer(terminal, session.format, session.printer.get, part);
  if (isInteractive(call) && !isStored && response.count === 0 && !request.rangeEnd?.length)
    await (await import("./get/prefix-hint.ts")).tellOfPrefix(call, session, request);
  return ExitCode.success;
}
