// SPDX-License-Identifier: Apache-2.0

import { OperatingError } from "../../base/operating-error.ts";
import type { Client } from "../../client/index.ts";
import { ClusterHistory } from "../../recovery/history/cluster-history.ts";
import type { RevisionTimes } from "../../recovery/history/revision-times.ts";
import { type KeyVersion, versionsAfter, withTimes } from "../../recovery/history/versions.ts";
import { CALL_MS, type KeyRange } from "../access.ts";

/** The number of versions that are shown. Older ones are omitted. */
const VERSIONS_MAX = 1000;
/** A folder's changes are looked for among so many revisions, then among ten times as many. */
const REVISIONS_AT_FIRST = 1000;
/** The search for a folder's changes ends when it has found this many. */
const CHANGES_ENOUGH = 100;
/** Of the revisions that may be watched, which leaves a margin for the writes until the watch starts. */
const WATCHED_SHARE = 0.8;
const NO_LONG_WATCH = {
  note: () => {},
  refuseUnlessForced: (text: string) => {
    throw new OperatingError(text);
  },
};

/** A version without its value, which is read when it is chosen. */
export interface Version extends Omit<KeyVersion, "value"> {
  /** Undefined for a deletion. */
  readonly bytes: number | undefined;
}

export interface RecentVersions {
  /** The newest first. */
  readonly versions: readonly Version[];
  readonly oldest: number;
  /** Earlier changes may be missing, because a key press must not download a snapshot; 0 if none are. */
  readonly unreadBefore: number;
}

/** The versions of a key, or the latest changes in a folder, which may have had any number of them. */
export async function recentVersions(reading: {
  readonly client: Client;
  readonly times: RevisionTimes;
  readonly range: KeyRange;
}): Promise<RecentVersions> {
  const { client, times, range } = reading;
  const isEtcdx = () => times.areOfEtcdx();
  const history = new ClusterHistory({
    client,
    patienceMs: CALL_MS,
    isEtcdx,
    reporter: NO_LONG_WATCH,
  });
  const oldest = await history.oldest(range.key);
  const { current } = await history.read(range.key);
  const floor = Math.max(
    oldest,
    current - Math.floor((await history.watchLimit()) * WATCHED_SHARE),
  );
  const isShort = floor === oldest;
  const isFolder = range.rangeEnd.length > 0;
  for (let revisions = isFolder ? REVISIONS_AT_FIRST : Infinity; ; revisions *= 10) {
    const start = Math.max(current - revisions, floor);
    const found = await newest(versionsAfter(history, range, start, times));
    if (found.length < CHANGES_ENOUGH && start > floor) continue;
    if (isShort || start > floor) return { versions: found.reverse(), oldest, unreadBefore: 0 };
    const { kv } =
      isFolder || found.length >= VERSIONS_MAX
        ? { kv: undefined }
        : await history.read(range.key, start);
    const earlier = kv === undefined ? [] : await history.versionsUpTo(kv, oldest);
    const events = earlier.slice(0, -1).map((each) => ({ kv: each, isDeleted: false }));
    const versions = [...(await newest(await withTimes(events, times))), ...found];
    const unreadBefore = Math.min(start + 1, versions[0]?.revision ?? Infinity);
    return {
      versions: versions.slice(-VERSIONS_MAX).reverse(),
      oldest,
      unreadBefore: unreadBefore > oldest ? unreadBefore : 0,
    };
  }
}

/** The last ones of some versions, without their values. */
async function newest(versions: AsyncIterable<KeyVersion> | KeyVersion[]): Promise<Version[]> {
  const found: Version[] = [];
  for await (const { value, ...facts } of versions) {
    found.push({ ...facts, bytes: value?.length });
    if (found.length > VERSIONS_MAX) found.shift();
  }
  return found;
}
