// SPDX-License-Identifier: Apache-2.0

import { encodeText } from "../../base/byte-text.ts";
import { localTime } from "../../base/local-time.ts";
import { type Call, command } from "../../cli/command.ts";
import { commandDeadline, openSession, withClient } from "../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { decodeFlag } from "../../cli/flags/key-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { oldestRevision, warnOfEarlyProgress } from "../../cli/keys/past.ts";
import { Records } from "../../cli/keys/records.ts";
import { RevisionTimes } from "../../cli/keys/revision-times.ts";
import { valueSpelling } from "../../cli/keys/value-spelling.ts";
import { keyVersions } from "../../cli/keys/versions.ts";
import { isInteractive } from "../../cli/terminal/interactive.ts";
import type { Client } from "../../client/index.ts";

export const history = command({
  words: ["history"],
  group: CtlGroup.keyValue,
  isOwn: true,
  summary: "Shows all available revisions of a key",
  description:
    "Shows all available revisions of a key.\n\n" +
    "Compaction removes old revisions, and Kubernetes compacts every five minutes. The last\n" +
    "line shows the oldest available revision.",
  examples: ["history /app/config", "history /registry/pods/default/web --decode k8s"],
  synopsis: "history [options] <key>",
  args: { key: { name: "key", required: true, description: "key" } },
  flags: { decode: decodeFlag },
  run,
});

/** All versions of a key that are not compacted, oldest first. */
async function run(call: Call): Promise<number> {
  const { positional, values } = call;
  const [word] = positional;
  if (word === undefined || positional.length > 1) {
    throw new CommandFailure(
      ExitCode.badArguments,
      "history command needs one key as its argument",
    );
  }
  const key = encodeText(word);
  const session = await openSession(call);
  const records = await Records.open(call, session.format);
  const spell = await valueSpelling(values);
  const options = { deadlineMs: commandDeadline(values), repeatable: true };
  // Programs that read the text know it without times.
  const hasTimes = !records.isText || isInteractive(call);
  const tell = async (client: Client, times: RevisionTimes): Promise<void> => {
    const [oldest] = await Promise.all([
      oldestRevision(client, key, options),
      warnOfEarlyProgress(call, client, options),
    ]);
    const versions = keyVersions(client, key, oldest, options, hasTimes ? times : undefined);
    for await (const { revision, version, value, timeMs } of versions) {
      const shown = value === undefined ? undefined : spell(value);
      const what = version === 0 ? "deleted" : `version ${version}`;
      const time = timeMs === 0 ? undefined : new Date(timeMs).toISOString();
      records.write(
        () => ({ revision, version, time, value: shown?.member }),
        () => [
          `revision ${revision}, ${what}`,
          timeMs === 0 ? "\n" : `, ${localTime(timeMs).replace("T", " ")}\n`,
          ...(shown ? [{ value: shown.text }, "\n"] : []),
        ],
      );
    }
    records.tell([`oldest available revision: ${oldest}\n`]);
  };
  try {
    await withClient(session.options, (client) =>
      RevisionTimes.with(session.options, (times) => tell(client, times)),
    );
  } finally {
    records.flush();
  }
  return ExitCode.success;
}
