// SPDX-License-Identifier: Apache-2.0

import type { KeyRange } from "../../base/key-range.ts";
import type { ArchiveLocation } from "../../recovery/history/archive-choice.ts";
import { clusterSource, readingOptions } from "../../recovery/history/cluster-source.ts";
import type { KeySource } from "../../recovery/history/key-source.ts";
import type { Target } from "../../recovery/read/target.ts";
import type { Call } from "../command.ts";
import { durationMs, type Session, type SessionOptions, withClient } from "../connect.ts";
import { badArguments } from "../failures/exit-code.ts";
import type { FlagValues } from "../flags/flag.ts";
import { archiveOf, recoveryTarget } from "../flags/recovery-flags.ts";
import { historyOf } from "./open-history.ts";

export interface Wanted {
  readonly range: KeyRange;
  /** 0 for the current revision. */
  readonly revision: number;
  /** The snapshot file to read instead of a cluster; empty for none. */
  readonly snapshot: string;
  /** The archive to read instead of a cluster, and the flag that has its target. */
  readonly archive?: ArchiveLocation & { readonly target: Target; readonly flag: string };
}

/** For a command that reads `--snapshot` or `--from` instead of a cluster, and then needs no password. */
export function unlessStored(values: FlagValues): SessionOptions {
  return { ignoresCurrentContext: values.ownText("snapshot") + values.ownText("from") !== "" };
}

/** The keys that the flags of `keyFlags` select. */
export function wantedKeys(values: FlagValues, range: KeyRange): Wanted {
  const [revision, snapshot, at] = [
    values.counter("rev"),
    values.ownText("snapshot"),
    values.ownText("at"),
  ];
  const archive = archiveOf(values);
  if (archive === undefined) {
    if (values.changed("at")) throw badArguments("--at needs --from");
    return { range, revision, snapshot };
  }
  if (snapshot !== "") throw badArguments("--snapshot cannot be combined with --from");
  if (values.changed("at") && revision !== 0) throw badArguments("set only one of --at and --rev");
  const flag = revision === 0 ? "at" : "rev";
  const target = recoveryTarget(values.changed("at") ? at : String(revision || "latest"), flag);
  return { range, revision, snapshot, archive: { ...archive, target, flag: `--${flag}` } };
}

/** Runs work on the keys of a cluster, or of the given snapshot or archive. */
export async function withKeys<T>(
  call: Call,
  session: Session,
  { range, revision, snapshot, archive }: Wanted,
  work: (source: KeySource) => Promise<T>,
): Promise<T> {
  if (archive !== undefined) {
    const { listArchive, sourceOf } = await import("../../recovery/history/archive-choice.ts");
    const { withArchivedKeys } = await import("./open-archive.ts");
    const source = sourceOf(await listArchive(archive), archive.target, archive.flag);
    return withArchivedKeys(call, source, range, work);
  }
  if (snapshot !== "") {
    const { withSnapshot } = await import("./snapshot-source.ts");
    const { readIdentities } = await import("../../recovery/read/identities.ts");
    return withSnapshot(snapshot, readIdentities(call.values.ownText("identity")), revision, work);
  }
  const patienceMs = durationMs(call.values, "command-timeout");
  return withClient(readingOptions(session.options), async (client) => {
    const history = historyOf(call, session, client);
    return work(await clusterSource({ client, range, revision, patienceMs, history }));
  });
}
