// SPDX-License-Identifier: Apache-2.0

import { isSecureUrl } from "./secure-url.ts";

/** Whether an entry of a member list is an observer: every other member publishes client URLs with its name. */
export function isListedAsObserver(member: {
  readonly isLearner: boolean;
  readonly name: string;
  readonly clientUrls: readonly string[];
}): boolean {
  return member.isLearner && member.name !== "" && member.clientUrls.length === 0;
}

/** Such members may have no other protection than client certificates. */
export const usesClientTls = (members: readonly { clientUrls: readonly string[] }[]): boolean =>
  members.some(({ clientUrls }) => clientUrls.some(isSecureUrl));

/** Why an observer rejects reads, and the remedy. */
export const KEYS_WITHHELD =
  "because it is unknown which client certificates the voters accept; to allow reads, give the observer --listen-client-urls and the voters' restrictions";

/** What an observer reports about itself, and the remedy. The names are labels of a metric. */
export const OBSERVER_PROBLEMS = {
  voter: [
    "is a voter, but serves no clients",
    "restart it as etcdx server without --observer, or remove it with member remove",
  ],
  unreachable: [
    "cannot be reached by the voters",
    "check its peer URL, its certificate and the firewalls; to undo its addition, run etcdx observe --leave or member remove",
  ],
  different: [
    "has other data than the voters",
    "do not migrate, and do not rely on its backups since the last equal comparison; keep its data directory for a bug report",
  ],
  quota: ["has more data than its quota", "give it the voters' --quota-backend-bytes"],
  disk: ["has no disk space left", "free disk space, or it will exit"],
} as const;

export type ObserverProblem = keyof typeof OBSERVER_PROBLEMS;
