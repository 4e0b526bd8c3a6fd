// SPDX-License-Identifier: Apache-2.0

import type { Catalog } from "../../../recovery/read/catalog.ts";
import { hasAuthentication, isRecordedTerm } from "../../../recovery/read/recorded.ts";
import { utcText } from "./backup-text.ts";

/**
 * What a restore from the files of `etcdx backup` lacks; nothing for other files.
 * @param reached the last entry that was applied to the backup
 */
export function recordedUsers(
  { bases }: Catalog,
  backup: string,
  reached: { readonly index: number; readonly term: number },
) {
  const base = bases.find(({ path }) => path === backup);
  if (base === undefined || !isRecordedTerm(base.term)) return undefined;
  const state = hasAuthentication(base.term) ? "enabled" : "disabled";
  const source = `Users and roles are those of ${utcText(base.unixMs)}, with authentication ${state}: etcdx backup records only keys in between backups`;
  // A change is noticed some seconds late, so only the next backup shows that there was none.
  const [next] = bases
    .filter(({ timeline, index }) => timeline === base.timeline && index > reached.index)
    .sort((a, b) => a.index - b.index);
  const terms = [reached.term, next?.term ?? reached.term];
  if (terms.every((term) => term === base.term)) return { lines: [source], doubts: [] };
  const doubt =
    !hasAuthentication(base.term) && terms.some(hasAuthentication)
      ? "authentication may have been enabled between that backup and the target, and the restored cluster would accept every client: restore with --force, check its users, and run auth enable before clients can reach it"
      : "users, roles or authentication may have changed between that backup and the target: restore with --force, check them, and repeat the changes";
  return {
    lines: [source],
    doubts: [`${doubt}. A restore of the next backup by its name has its own users`],
  };
}
