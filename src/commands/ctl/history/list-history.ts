// SPDX-License-Identifier: Apache-2.0

import { rpcErrors } from "../../../api/rpc-errors.ts";
import { binaryString } from "../../../base/binary-string.ts";
import { encodeText } from "../../../base/byte-text.ts";
import { prefixRange } from "../../../base/key-range.ts";
import { localTime } from "../../../base/local-time.ts";
import type { Call } from "../../../cli/command.ts";
import { openSession, type Session, withClient } from "../../../cli/connect.ts";
import { badArguments, CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { selectionFlags } from "../../../cli/flags/key-flags.ts";
import { archiveOf, periodEnd, periodStart } from "../../../cli/flags/recovery-flags.ts";
import { selectionOf } from "../../../cli/flags/selection-flags.ts";
import { historyOf } from "../../../cli/keys/open-history.ts";
import { unlessStored } from "../../../cli/keys/open-keys.ts";
import { Records } from "../../../cli/keys/records.ts";
import { type SpelledValue, valueSpelling } from "../../../cli/keys/value-spelling.ts";
import { showsDifferences } from "../../../cli/values/difference-text.ts";
import { RpcError } from "../../../client/index.ts";
import type { ArchiveLocation } from "../../../recovery/history/archive-choice.ts";
import type { PeriodQuery } from "../../../recovery/history/archived-versions.ts";
import { RevisionTimes } from "../../../recovery/history/revision-times.ts";
import { type KeyVersion, versionsAfter } from "../../../recovery/history/versions.ts";
import { pointText, type Target } from "../../../recovery/read/target.ts";
import { unusedText } from "../../../recovery/undo/selection.ts";
import { type ReadEarlier, VersionDifferences } from "./version-differences.ts";

interface Listing extends PeriodQuery {
  readonly call: Call;
  readonly session: Session;
  readonly tell: (line: string) => void;
  readonly write: (version: KeyVersion, readEarlier?: ReadEarlier) => Promise<void>;
}

/** `history`: the versions of a key, or the changes under a prefix, oldest first. */
export async function listHistory(call: Call): Promise<number> {
  const { values, reporter } = call;
  const [query, archive] = [periodQuery(call), archiveOf(values)];
  const selection = selectionOf(values, call.positional[0] ?? "");
  const session = await openSession(call, unlessStored(values));
  const records = await Records.open(call, session.format);
  const spell = await valueSpelling(values);
  const isPrefix = values.bool("prefix");
  const differences =
    query.content === "values" && showsDifferences(call) ? new VersionDifferences(call) : undefined;
  const write: Listing["write"] = async (version, readEarlier) => {
    if (!selection.has(binaryString(version.key))) return;
    const shown =
      query.content === "values" && version.value && !differences
        ? spell(version.value)
        : undefined;
    (isPrefix ? writeChange : writeVersion)(records, version, shown);
    if (differences) records.tell([await differences.textOf(version, readEarlier)]);
  };
  const listing = {
    ...query,
    call,
    session,
    write,
    tell: (line: string) => records.tell([line, "\n"]),
  };
  try {
    records.tell([await (archive ? fromArchive(listing, archive) : fromCluster(listing)), "\n"]);
    // The output shows the keys that an unused --exclude has not excluded.
    for (const { flag, text } of selection.unused)
      if (flag !== "exclude") reporter.note(unusedText(flag, text, "changed key"));
  } finally {
    records.flush();
  }
  return ExitCode.success;
}

function periodQuery({ positional, values }: Call): PeriodQuery {
  const [word] = positional;
  if (word === undefined || positional.length > 1)
    throw badArguments("history command needs one key as its argument");
  const isPrefix = values.bool("prefix");
  const stray = ["values", ...Object.keys(selectionFlags)].find((name) => values.changed(name));
  if (!isPrefix && stray !== undefined) throw badArguments(`--${stray} needs --prefix`);
  const since = values.changed("since") ? periodStart(values.text("since")) : undefined;
  return {
    range: isPrefix ? prefixRange(word) : { key: encodeText(word) },
    since,
    until: periodEnd(values.text("until"), since, "since") ?? { kind: "latest" },
    content: !isPrefix || values.bool("values") || values.changed("decode") ? "values" : "keys",
  };
}

/** Returns the last line. */
async function fromArchive(listing: Listing, flags: ArchiveLocation): Promise<string> {
  const { archiveReader } = await import("../../../cli/keys/open-archive.ts");
  const { listArchive } = await import("../../../recovery/history/archive-choice.ts");
  const { ArchivedVersions } = await import("../../../recovery/history/archived-versions.ts");
  const listed = await listArchive(flags);
  const { ancestryOf } = await import("../../../recovery/history/ancestry.ts");
  const { since, until } = listing;
  const isUpToNow = since?.kind === "time" && until.kind === "latest";
  const ancestry = isUpToNow && listed.all.timelines.length > 1 ? ancestryOf(listed, since) : [];
  const periods = ancestry.length > 1 ? ancestry : [{ listed, since, until, beginning: undefined }];
  return archiveReader(listing.call)(async (archive) => {
    let first = 0;
    for (const [at, { beginning, ...period }] of periods.entries()) {
      if (beginning !== undefined) listing.tell(`-- ${beginning.text}`);
      // The first timeline reports it if it begins after --since.
      const query = {
        range: listing.range,
        content: listing.content,
        since: at === 0 ? (period.since ?? since) : undefined,
        until: period.until,
      };
      const versions = new ArchivedVersions(archive, period.listed, query, listing.call.reporter);
      for await (const version of versions) await listing.write(version);
      first ||= versions.firstRevision;
    }
    const end = archive.obstacle?.kind === "end" ? ", where it ends" : "";
    return `read the archive from revision ${first} to ${pointText(archive)}${end}`;
  });
}

/** Returns the last line. */
function fromCluster(listing: Listing): Promise<string> {
  const { call, session, range, since, until } = listing;
  return withClient(session.options, (client) =>
    RevisionTimes.with(session.options, async (times) => {
      const history = historyOf(call, session, client);
      if (since?.kind === "revision") await history.requireReached(range.key, since.revision);
      const oldest = await history.oldest(range.key);
      const first = since ? (await revisionsOf(since, "--since", times)).revision : oldest;
      const { latest: last } = await revisionsOf(until, "--until", times);
      const compacted = `the revisions before ${oldest} have been compacted; --from reads them from an archive`;
      if (last < oldest) throw new CommandFailure(ExitCode.error, compacted);
      if (first < oldest) call.reporter.reportIncomplete(compacted);
      const versions = versionsAfter(history, range, Math.max(first, oldest), times);
      const readEarlier: ReadEarlier = async ({ key, revision }) => {
        try {
          return (await history.read(key, revision - 1)).kv?.value;
        } catch (error) {
          if (error instanceof RpcError && error.details === rpcErrors.compacted.message)
            return undefined;
          throw error;
        }
      };
      for await (const version of versions) {
        if (version.revision > last) break;
        // The first version of a single key is shown whole, as the base of the others.
        await listing.write(version, range.rangeEnd === undefined ? undefined : readEarlier);
      }
      return `oldest available revision: ${oldest}`;
    }),
  );
}

/** The lowest and the highest revision that a target can mean. */
async function revisionsOf(target: Target, flag: string, times: RevisionTimes) {
  if (target.kind === "time")
    return times.revisionsAt(target.unixMs, `${flag} REVISION or --from BACKUP_DIRECTORY`);
  const revision = target.kind === "latest" ? Infinity : target.revision;
  return { revision, latest: revision };
}

function writeVersion(records: Records, of: KeyVersion, shown: SpelledValue | undefined): void {
  const { revision, version, timeMs } = of;
  records.write(
    () => ({ revision, version, ...timeMembers(of), value: shown?.member }),
    () => [
      `revision ${revision}, ${version === 0 ? "deleted" : `version ${version}`}`,
      timeMs === 0 ? "\n" : `, ${timeText(of)}\n`,
      ...(shown ? [{ value: shown.text }, "\n"] : []),
    ],
  );
}

function writeChange(records: Records, of: KeyVersion, shown: SpelledValue | undefined): void {
  const { key, revision, version, timeMs } = of;
  const change = version === 0 ? "deleted" : version === 1 ? "created" : "changed";
  records.write(
    () => ({ key, revision, change, version, ...timeMembers(of), value: shown?.member }),
    () => [
      `${revision}  ${timeMs === 0 ? "" : `${timeText(of)}  `}${change}  `,
      key,
      "\n",
      ...(shown ? [{ value: shown.text }, "\n"] : []),
    ],
  );
}

function timeMembers({ timeMs, isLate }: KeyVersion) {
  const time = timeMs === 0 ? undefined : new Date(timeMs).toISOString();
  return { time, time_is_late: isLate || undefined };
}

function timeText({ timeMs, isLate }: KeyVersion): string {
  return `${localTime(timeMs).replace("T", " ")}${isLate ? " or earlier" : ""}`;
}
