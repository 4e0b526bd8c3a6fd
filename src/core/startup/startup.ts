// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";
import { bootstrapStep } from "./bootstrap.ts";
import { rejoinLimit, rejoinStep } from "./rejoin.ts";
import type { StartupStep, StartupView } from "./startup-view.ts";

/** The next step of a member that starts with `--rejoin`. */
export function startupStep(view: StartupView): StartupStep {
  const { local, initial, peers } = view;
  if (local.state === "intact" && !isReplaced(view)) return { kind: "resume" };
  if (local.state === "incomplete" && peers.length === 0) return { kind: "resume" };
  const mayBootstrap = local.state === "empty" && local.marker === undefined;
  const step = mayBootstrap && initial !== undefined ? bootstrapStep(view, initial) : undefined;
  const next = step ?? rejoinStep(view);
  // A cause that all members share would otherwise keep each waiting for the others.
  // A member that has reached the limit of its rejoins is of more use if it serves meanwhile.
  const ownId = local.identity?.memberId ?? 0n;
  const isBlocked =
    !isQuorumRunning(view) || rejoinLimit(ownId, local.rejoinedIds, view.unixSeconds) !== undefined;
  const checksItself = next.kind === "wait" && local.isUnchecked === true && isBlocked;
  return checksItself && !isReplaced(view) ? { kind: "resume" } : next;
}

function isQuorumRunning({ peers }: StartupView): boolean {
  return peers.filter(({ kind }) => kind === "member").length >= majorityOf(peers.length + 1);
}

/**
 * Whether the ID in the WAL was removed in favour of another. A different ID in a member list is no
 * proof, since that peer may lag; a removal is final.
 */
export function isReplaced({ local, peers }: Pick<StartupView, "local" | "peers">): boolean {
  return peers.some(
    (peer) =>
      peer.kind === "member" &&
      peer.clusterId === local.identity?.clusterId &&
      peer.isOwnIdRemoved &&
      (peer.own !== undefined || local.marker !== undefined),
  );
}
