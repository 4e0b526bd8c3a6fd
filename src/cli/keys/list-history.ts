// SPDX-License-Identifier: Apache-2.0

import { rpcErrors } from "../../api/rpc-errors.ts";
import { binaryString } from "../../base/binary-string.ts";
import { encodeText } from "../../base/byte-text.ts";
import { prefixRange } from "../../base/key-range.ts";
import { localTime } from "../../base/local-time.ts";
import { RpcError } from "../../client/index.ts";
import type { PeriodQuery } from "../../recovery/history/archived-versions.ts";
import { historyOf } from "../../recovery/history/cluster-history.ts";
import { warnOfEarlyProgress } from "../../recovery/history/past.ts";
import { RevisionTimes } from "../../recovery/history/revision-times.ts";
import { type KeyVersion, versionsAfter } from "../../recovery/history/versions.ts";
import { pointText, type Target } from "../../recovery/read/target.ts";
import { Selection } from "../../recovery/undo/selection.ts";
import type { Call } from "../command.ts";
import { commandDeadline, openSession, type Session, withClient } from "../connect.ts";
import { badArguments, CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { selectionFlags } from "../flags/key-flags.ts";
import {
  type ArchiveFlags,
  archiveOf,
  periodEnd,
  recoveryTarget,
} from "../flags/recovery-flags.ts";
import { isInteractive } from "../terminal/interactive.ts";
import { showsDifferences } from "../values/difference-text.ts";
import { unlessStored } from "./open-keys.ts";
import { Records } from "./records.ts";
import { type SpelledValue, valueSpelling } from "./value-spelling.ts";
import { type ReadEarlier, VersionDifferences } from "./version-differences.ts";

interface Listing extends PeriodQuery {
  readonly call: Call;
  readonly session: Session;
  readonly showsTimes: boolean;
  readonly write: (version: KeyVersion, readEarlier?: ReadEarlier) => Promise<void>;
  readonly warn: (text: string) => void;
}

/** `history`: the versions of a key, or the changes under a prefix, oldest first. */
export async function listHistory(call: Call): Promise<number> {
  const { values, terminal } = call;
  const [query, archive, selection] = [periodQuery(call), archiveOf(values), new Selection(values)];
  if (archive === undefined && values.changed("from")) throw badArguments("--from is empty");
  const session = await openSession(call, unlessStored(values));
  const records = await Records.open(call, session.format);
  const spell = await valueSpelling(values);
  const isPrefix = values.bool("prefix");
  const differences =
    query.wantsValues && showsDifferences(call) ? new VersionDifferences(call) : undefined;
  const write: Listing["write"] = async (version, readEarlier) => {
    if (!selection.has(binaryString(version.key))) return;
    const shown =
      query.wantsValues && version.value && !differences ? spell(version.value) : undefined;
    (isPrefix ? writeChange : writeVersion)(records, version, shown);
    if (differences) records.tell([await differences.textOf(version, readEarlier)]);
  };
  const warn = (text: string): void => {
    records.flush();
    terminal.error(`Warning: ${text}\n`);
  };
  // Scripts parse the text output of one key's history, which had no times in earlier releases.
  const showsTimes = isPrefix || !records.isText || isInteractive(call);
  const listing = { ...query, call, session, showsTimes, write, warn };
  try {
    records.tell([await (archive ? fromArchive(listing, archive) : fromCluster(listing)), "\n"]);
    for (const text of selection.warnings({ isOnlyReading: true })) warn(text);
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
  const since = values.changed("since") ? recoveryTarget(values.text("since"), "since") : undefined;
  if (since?.kind === "latest") throw badArguments("--since must be a revision or a time");
  return {
    range: isPrefix ? prefixRange(word) : { key: encodeText(word) },
    since,
    until: periodEnd(values.text("until"), since, "since") ?? { kind: "latest" },
    wantsValues: !isPrefix || values.bool("values") || values.changed("decode"),
  };
}

/** Returns the last line. */
async function fromArchive(listing: Listing, flags: ArchiveFlags): Promise<string> {
  const { withArchive } = await import("../../recovery/history/archive.ts");
  const { listArchive } = await import("../../recovery/history/archive-choice.ts");
  const { ArchivedVersions } = await import("../../recovery/history/archived-versions.ts");
  const listed = await listArchive(flags);
  return withArchive(listing.call, async (archive) => {
    const versions = new ArchivedVersions(archive, listed, listing, listing.warn);
    for await (const version of versions) await listing.write(version);
    const end = archive.obstacle?.kind === "end" ? ", where it ends" : "";
    return `read the archive from revision ${versions.firstRevision} to ${pointText(archive)}${end}`;
  });
}

/** Returns the last line. */
function fromCluster(listing: Listing): Promise<string> {
  const { call, session, range, since, until } = listing;
  return withClient(session.options, (client) =>
    RevisionTimes.with(session.options, async (times) => {
      const history = historyOf(call, session, client);
      const [oldest] = await Promise.all([
        history.oldest(range.key),
        warnOfEarlyProgress(call, client, { deadlineMs: commandDeadline(call.values) }),
      ]);
      const first = since ? await revisionOf(since, "--since", times) : oldest;
      const last = await revisionOf(until, "--until", times);
      const compacted = `the revisions before ${oldest} have been compacted; --from reads them from an archive`;
      if (last < oldest) throw new CommandFailure(ExitCode.error, compacted);
      if (first < oldest) listing.warn(compacted);
      const shownTimes = listing.showsTimes ? times : new RevisionTimes([]);
      const versions = versionsAfter(history, range, Math.max(first, oldest), shownTimes);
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

async function revisionOf(target: Target, flag: string, times: RevisionTimes): Promise<number> {
  if (target.kind !== "time") return target.kind === "latest" ? Infinity : target.revision;
  return times.revisionAt(target.unixMs, `${flag} REVISION or --from BACKUP_DIRECTORY`);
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
