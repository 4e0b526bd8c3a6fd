// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { compareBytes, equalBytes } from "../../base/bytes.ts";
import { type Call, command } from "../../cli/command.ts";
import { openSession, type Session, withClient } from "../../cli/connect.ts";
import { badArguments, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, int64Flag, textFlag } from "../../cli/flags/flag.ts";
import { backupTimeFlag, decodeFlag, snapshotFlag } from "../../cli/flags/key-flags.ts";
import { pointInTime } from "../../cli/flags/point-in-time.ts";
import { identityFlag, timelineFlags, wantedTimeline } from "../../cli/flags/recovery-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { type KeyRange, prefixRange } from "../../cli/key-range.ts";
import { eachPair, type KeySource } from "../../cli/keys/key-source.ts";
import { onePrefix } from "../../cli/keys/listing.ts";
import { type Wanted, withKeys } from "../../cli/keys/open-keys.ts";
import { Records } from "../../cli/keys/records.ts";
import { RevisionTimes } from "../../cli/keys/revision-times.ts";
import { type SpelledValue, valueSpelling } from "../../cli/keys/value-spelling.ts";
import { inColour } from "../../cli/terminal/colour.ts";
import { isInteractive } from "../../cli/terminal/interactive.ts";

/** The earliest time that an error suggests is rounded up to a second. */
const ROUNDING_MS = 1000;

export const diff = command({
  words: ["diff"],
  group: CtlGroup.keyValue,
  isOwn: true,
  summary: "Shows the changes since a time, a revision or a snapshot",
  description:
    "Shows the changes since a time, a revision or a snapshot.\n\n" +
    "+ marks an added key, - a deleted key, ~ a changed value.\n" +
    "Without --to-rev, the latest revision is compared. Members remember for about a day when\n" +
    "revisions came, and those of Go etcd do not.",
  examples: [
    "diff --since 10m",
    "diff /app/ --from-rev 4711 --values",
    "diff --snapshot backup.db",
    "diff --from /backups --at 2027-01-31T23:59",
  ],
  synopsis: "diff [options] [prefix]",
  args: {
    prefix: { name: "prefix", description: "prefix of the keys; all keys by default" },
  },
  flags: {
    since: textFlag("point in time to compare from, such as 10m ago or 2027-01-31T23:59"),
    "from-rev": int64Flag("revision to compare from"),
    "to-rev": int64Flag("revision to compare to, 0 for the latest"),
    snapshot: snapshotFlag,
    from: textFlag(
      "directory or s3:// URL of regular backups: read from the newest instead of a named snapshot",
    ),
    at: backupTimeFlag,
    ...timelineFlags,
    identity: identityFlag,
    values: boolFlag("show old and new values"),
    decode: decodeFlag,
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

interface Difference {
  readonly key: Uint8Array;
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
}

/** Compares the keys of two revisions, or of a snapshot and the cluster. */
async function run(call: Call): Promise<number> {
  const { values } = call;
  const range = prefixRange(onePrefix(call));
  const session = await openSession(call);
  const old = { range, ...(await startingPoint(call, session)) };
  const records = await Records.open(call, session.format);
  const spell = await valueSpelling(values);
  const marks = isInteractive(call) ? colouredMarks(call.environment) : MARKS;
  const showsValues = values.bool("values");
  const present = { range, revision: values.counter("to-rev"), snapshot: "" };
  const compare = (snapshot: string) =>
    withKeys(call, session, { ...old, snapshot }, (before) =>
      withKeys(call, session, present, (after) =>
        tellAll(records, { before, after, range, showsValues, spell, marks }),
      ),
    );
  try {
    const identity = values.text("identity");
    if (old.snapshot === "" || (values.text("from") === "" && identity === ""))
      await compare(old.snapshot);
    else
      await (await import("../../cli/util/chosen-backup.ts")).withLocalSnapshot(
        old.snapshot,
        identity,
        compare,
      );
  } finally {
    records.flush();
  }
  return ExitCode.success;
}

/** The revision or the snapshot to compare with. */
async function startingPoint(
  { values }: Call,
  { options }: Session,
): Promise<Pick<Wanted, "revision" | "snapshot">> {
  const since = values.text("since");
  const snapshot = values.text("snapshot");
  const revision = values.counter("from-rev");
  const isBackup =
    values.text("from") !== "" || values.text("at") !== "" || wantedTimeline(values) !== "";
  // The revision may be one of the snapshot.
  const ways = [since !== "", isBackup, snapshot !== "" || revision !== 0];
  if (ways.filter(Boolean).length !== 1) {
    const text =
      "diff needs one starting point: --since TIME, --from-rev REVISION, --snapshot FILE or " +
      "--from DIRECTORY";
    throw badArguments(text);
  }
  if (values.changed("identity") && !isBackup && snapshot === "")
    throw badArguments("--identity needs --from or --snapshot");
  if (since !== "") {
    const sinceMs = pointInTime("since", since);
    if (sinceMs > Date.now() + ROUNDING_MS) {
      throw badArguments(
        `--since ${since} is in the future; times without Z or an offset are local`,
      );
    }
    const find = (times: RevisionTimes): Promise<number> => times.revisionAt(sinceMs);
    const known = await withClient(options, () => RevisionTimes.with(options, find));
    return { revision: known, snapshot };
  }
  if (!isBackup) return { revision, snapshot };
  const { chosenBackup } = await import("../../cli/util/chosen-backup.ts");
  return { revision, snapshot: (await chosenBackup(values))?.path ?? "" };
}

interface Comparison {
  readonly before: KeySource;
  readonly after: KeySource;
  readonly range: KeyRange;
  readonly showsValues: boolean;
  readonly spell: (value: Uint8Array) => SpelledValue;
  readonly marks: typeof MARKS;
}

async function tellAll(records: Records, comparison: Comparison): Promise<void> {
  const { before, after, range, showsValues, spell, marks } = comparison;
  const counts = { added: 0, changed: 0, deleted: 0 };
  for await (const { key, before: was, after: is } of differences(before, after, range)) {
    const [old, now] = [was, is].map((value) => value && spell(value));
    const change = old === undefined ? "added" : now === undefined ? "deleted" : "changed";
    counts[change]++;
    records.write(
      () => ({ change, key, before: old?.member, after: now?.member }),
      () => [
        marks[change],
        key,
        "\n",
        ...(showsValues && old !== undefined ? ["    was ", { value: old.text }, "\n"] : []),
        ...(showsValues && now !== undefined ? ["    is  ", { value: now.text }, "\n"] : []),
      ],
    );
  }
  const { added, changed, deleted } = counts;
  const sums = `${added} added, ${changed} changed, ${deleted} deleted`;
  records.tell([`${sums} from revision ${before.revision} to ${after.revision}\n`]);
}

/** Merges both sorted lists. Values decide, since a restored cluster has new revisions. */
async function* differences(
  before: KeySource,
  after: KeySource,
  range: KeyRange,
): AsyncGenerator<Difference> {
  const [olds, news] = [eachPair(before, range), eachPair(after, range)];
  let [old, now] = [await next(olds), await next(news)];
  while (old !== undefined || now !== undefined) {
    const order = old === undefined ? 1 : now === undefined ? -1 : compareBytes(old.key, now.key);
    const key = (order <= 0 ? old?.key : now?.key) as Uint8Array;
    const [was, is] = [order <= 0 ? old?.value : undefined, order >= 0 ? now?.value : undefined];
    const isSame = was !== undefined && is !== undefined && equalBytes(was, is);
    if (!isSame) yield { key, before: was, after: is };
    if (order <= 0) old = await next(olds);
    if (order >= 0) now = await next(news);
  }
}

async function next(pairs: AsyncGenerator<KeyValue>): Promise<KeyValue | undefined> {
  const step = await pairs.next();
  return step.done === true ? undefined : step.value;
}
