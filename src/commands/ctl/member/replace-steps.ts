// SPDX-License-Identifier: Apache-2.0

import type { Member } from "../../../api/gen/etcdserverpb.ts";
import { majorityOf } from "../../../base/majority.ts";

export interface Situation {
  /** The member to remove. */
  readonly id: bigint;
  /** Whether it was given by its name. */
  readonly isNamed?: boolean;
  /** The new member's name and peer URLs. */
  readonly name: string;
  readonly urls: readonly string[];
  /** Members that responded at the start. */
  readonly alive: ReadonlySet<bigint>;
  /** An earlier run has removed the member. */
  readonly wasRemoved: boolean;
}

export type Step =
  | { readonly kind: "add" }
  | { readonly kind: "promote"; readonly id: bigint }
  | { readonly kind: "remove"; readonly id: bigint }
  | { readonly kind: "done" };

/**
 * The next step. A live member is removed last, so that the cluster never shrinks; a dead one
 * first, since it only counts against the majority.
 */
export function nextStep(members: readonly Member[], { id, urls, alive }: Situation): Step {
  const old = members.find(({ ID }) => ID === id);
  if (old !== undefined && !alive.has(id)) return { kind: "remove", id };
  const joined = newMember(members, id, urls);
  if (joined === undefined) return { kind: "add" };
  if (joined.isLearner) return { kind: "promote", id: joined.ID };
  return old === undefined ? { kind: "done" } : { kind: "remove", id };
}

/** Why the replacement must not begin, if so. */
export function refusalOf(
  members: readonly Member[],
  { id, isNamed = false, name, urls, alive, wasRemoved }: Situation,
): string | undefined {
  const old = members.find(({ ID }) => ID === id);
  const joined = newMember(members, id, urls);
  const text = id.toString(16);
  if (old === undefined && joined === undefined && !wasRemoved) {
    return (
      `member ${text} is not in the cluster; if it was removed with another command, add the ` +
      "new one with member add --learner, then member promote"
    );
  }
  if (joined !== undefined && joined.name !== "" && joined.name !== name) {
    return (
      `the peer URLs belong to member ${joined.ID.toString(16)}, which is named ${joined.name}; ` +
      "use other URLs for the new member"
    );
  }
  // The one that it replaces has been removed already, and nothing tells its ID.
  if (isNamed && old?.isLearner === true && old.peerURLs.some((url) => urls.includes(url))) {
    return (
      `${name} is the new member already; to continue an interrupted replacement, give the old ` +
      "member's ID, which the first run has printed"
    );
  }
  if (old !== undefined && alive.has(id) && old.peerURLs.some((url) => urls.includes(url))) {
    return (
      `member ${text} is still running on these peer URLs; stop it, or use other URLs for the ` +
      "new member"
    );
  }
  const voters = members.filter(({ isLearner }) => !isLearner);
  const living = voters.filter(({ ID }) => alive.has(ID)).length;
  const majority = majorityOf(voters.length);
  if (living >= majority) return undefined;
  return (
    `only ${living} of ${voters.length} voting members respond, but membership changes need ` +
    `${majority}; start the others first`
  );
}

function newMember(
  members: readonly Member[],
  old: bigint,
  urls: readonly string[],
): Member | undefined {
  return members.find(
    ({ ID, peerURLs }) => ID !== old && peerURLs.some((url) => urls.includes(url)),
  );
}
