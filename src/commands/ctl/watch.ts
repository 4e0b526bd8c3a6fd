// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../cli/command.ts";
import { openSession, withClient } from "../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, int64Flag } from "../../cli/flags/flag.ts";
import { decodeFlag } from "../../cli/flags/key-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { WatchStream } from "../../client/index.ts";
import { watchInteractively } from "./watch/watch-interactive.ts";
import { WatchOutput } from "./watch/watch-output.ts";
import { WANTS_LEADER, watchRequest } from "./watch/watch-request.ts";
import { environmentRange, watchWords } from "./watch/watch-words.ts";

export const watch = command({
  words: ["watch"],
  group: CtlGroup.keyValue,
  summary: "Watches a key or a range of keys for changes",
  examples: ["watch --prefix /app/", "watch greeting -- sh -c 'echo \"$ETCD_WATCH_VALUE\"'"],
  synopsis: "watch [options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]",
  args: {
    key: { name: "key", description: "key or prefix; ETCDCTL_WATCH_KEY by default" },
    range_end: { name: "range_end", description: "end of the range, exclusive" },
  },
  flags: {
    interactive: boolFlag("read watch requests from the standard input", { char: "i" }),
    prefix: boolFlag("watch all keys with this prefix"),
    rev: int64Flag("revision to start from, 0 for new changes only"),
    "prev-kv": boolFlag("also show the previous key-value pair of each change"),
    "progress-notify": boolFlag("show periodic progress notifications"),
  },
  ownFlags: {
    timestamps: boolFlag("show when each change was received; etcd does not store timestamps"),
    decode: decodeFlag,
  },
  run,
});

const KEY_VARIABLE = "ETCDCTL_WATCH_KEY";

const RANGE_END_VARIABLE = "ETCDCTL_WATCH_RANGE_END";

async function run(call: Call): Promise<number> {
  const { values } = call;
  const range = environmentRange(
    call.environment[KEY_VARIABLE],
    call.environment[RANGE_END_VARIABLE],
  );
  let session = await openSession(call, { claimed: [KEY_VARIABLE, RANGE_END_VARIABLE] });
  if (values.ownBool("timestamps")) {
    const { withTimestamps } = await import("./watch/timestamps.ts");
    session = { ...session, printer: withTimestamps(session.format, session.printer) };
  }
  if (values.bool("interactive")) return watchInteractively(call, session, range);
  const words = watchWords(call.positional, call.countAtDash, range);
  const createRequest = watchRequest(values, words);
  await withClient(session.options, async (client) => {
    const stream = new WatchStream(client, { createRequest }, WANTS_LEADER);
    await new WatchOutput(call, session, words.command).follow(stream);
  });
  throw new CommandFailure(ExitCode.interrupted, "watch is canceled by the server");
}
