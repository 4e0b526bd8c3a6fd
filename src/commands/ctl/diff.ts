// SPDX-License-Identifier: Apache-2.0

import { equalBytes } from "../../base/bytes.ts";
import { type KeyRange, prefixRange } from "../../base/key-range.ts";
import { type Call, command } from "../../cli/command.ts";
import { openSession } from "../../cli/connect.ts";
import { ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, int64Flag, textFlag } from "../../cli/flags/flag.ts";
import { decodeFlag, snapshotFlag } from "../../cli/flags/key-flags.ts";
import { identityFlag, timelineFlag } from "../../cli/flags/recovery-flags.ts";
import { viewFlags } from "../../cli/flags/view-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { onePrefix } from "../../cli/keys/listing.ts";
import { Records } from "../../cli/keys/records.ts";
import { type SpelledValue, valueSpelling } from "../../cli/keys/value-spelling.ts";
import { inColour } from "../../cli/terminal/colour.ts";
import { isInteractive } from "../../cli/terminal/interactive.ts";
import { differenceText, showsDifferences } from "../../cli/values/difference-text.ts";
import { type KeySource, pairsByKey } from "../../recovery/history/key-source.ts";

export const diff = command({
  words: ["diff"],
  group: CtlGroup.keyValue,
  isOwn: true,
  summary: "Shows the changes since a time, a revision or a snapshot",
  description:
    "Shows the changes since a time, a revision or a snapshot.\n\n" +
    "+ marks an added key, - a deleted key, ~ a changed value.\n" +
    "Without --to-rev, the latest revision is compared. Members remember for about a day when\n" +
    "revisions came, and those of Go etcd do not.\n\n" +
    "With --from, the earlier state comes from an archive: that of --at, --since or --from-rev, and\n" +
    "otherwise the newest backup. With --until or --to-rev, the later state does too, and no cluster is needed.",
  examples: [
    "diff --since 10m",
    "diff /app/ --from-rev 4711 --values",
    "diff --snapshot backup.db",
    "diff --from /backups --at 2027-01-31T23:59",
    "diff /app/ --from /backups --from-rev 4711 --until 4720 --values",
  ],
  synopsis: "diff [options] [prefix]",
  args: {
    prefix: { name: "prefix", description: "prefix of the keys; all keys by default" },
  },
  flags: {
    since: textFlag("point in time to compare from, such as 10m or 2027-01-31T23:59"),
    "from-rev": int64Flag("revision to compare from"),
    "to-rev": int64Flag("revision to compare to, 0 for the latest"),
    snapshot: snapshotFlag,
    from: textFlag("backup directory or s3:// URL to read the earlier state from"),
    at: textFlag("with --from, the time to compare from, such as 2027-01-31T23:59"),
    until: textFlag("with --from, the archived revision or time to compare to, or latest"),
    timeline: timelineFlag,
    identity: identityFlag,
    values: boolFlag("show old and new values; on a terminal, the changed lines"),
    decode: decodeFlag,
    ...viewFlags,
  },
  run,
});

const MARKS = { added: "+ ", changed: "~ ", deleted: "- " };

function colouredMarks(environment: Call["environment"]): typeof MARKS {
  return {
    added: inColour("green", MARKS.added, environment),
    changed: inColour("yellow", MARKS.changed, environment),
    deleted: inColour("red", MARKS.deleted, environment),
  };
}

/** Compares the keys of two revisions, from the cluster, a snapshot or an archive. */
async function run(call: Call): Promise<number> {
  const { values } = call;
  const range = prefixRange(onePrefix(call));
  const isArchived =
    values.changed("from") && (values.changed("until") || values.counter("to-rev") !== 0);
  const session = await openSession(call, { ignoresCurrentContext: isArchived });
  const { diffSides } = await import("./diff/diff-sides.ts");
  const sides = await diffSides(call, session, range);
  const records = await Records.open(call, session.format);
  const spell = await valueSpelling(values);
  const marks = isInteractive(call) ? colouredMarks(call.environment) : MARKS;
  const showsValues = values.bool("values");
  try {
    await sides.before((before) =>
      sides.after((after) =>
        tellAll(records, { call, before, after, range, showsValues, spell, marks }),
      ),
    );
  } finally {
    records.flush();
  }
  return ExitCode.success;
}

interface Comparison {
  readonly call: Call;
  readonly before: KeySource;
  readonly after: KeySource;
  readonly range: KeyRange;
  readonly showsValues: boolean;
  readonly spell: (value: Uint8Array) => SpelledValue;
  readonly marks: typeof MARKS;
}

async function tellAll(records: Records, comparison: Comparison): Promise<void> {
  const { call, before, after, range, spell, marks } = comparison;
  const showsLines = comparison.showsValues && showsDifferences(call);
  const showsValues = comparison.showsValues && !showsLines;
  const counts = { added: 0, changed: 0, deleted: 0 };
  for await (const { key, one: was, other: is } of pairsByKey(before, after, range)) {
    // Values decide, since a restored cluster has new revisions.
    if (was !== undefined && is !== undefined && equalBytes(was.value, is.value)) continue;
    const [old, now] = [was, is].map((kv) => kv && spell(kv.value));
    const change = old === undefined ? "added" : now === undefined ? "deleted" : "changed";
    counts[change]++;
    records.write(
      () => ({ change, key, before: old?.member, after: now?.member }),
      () => [
        marks[change],
        key,
        "\n",
        showsLines ? differenceText(call, { key, before: was?.value, after: is?.value }) : "",
        ...(showsValues && old !== undefined ? ["    was ", { value: old.text }, "\n"] : []),
        ...(showsValues && now !== undefined ? ["    is  ", { value: now.text }, "\n"] : []),
      ],
    );
  }
  const { added, changed, deleted } = counts;
  const sums = `${added} added, ${changed} changed, ${deleted} deleted`;
  records.tell([`${sums} from revision ${before.revision} to ${after.revision}\n`]);
}
