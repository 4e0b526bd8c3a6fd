// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";
import { formatId } from "../membership/index.ts";
import { bootstrapStep } from "./bootstrap.ts";
import { rejoinLimit, rejoinStep } from "./rejoin.ts";
import type { StartupStep, StartupView } from "./startup-view.ts";

/** The next step of a member that starts with `--rejoin`. */
export function startupStep(view: StartupView): StartupStep {
  const { local, initial, peers } = view;
  const reason = twinReason(view) ?? local.diverged;
  if (reason !== undefined) return { kind: "wait", reason };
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

/** Two processes with one ID would vote twice, and each would publish its own name for that ID. */
function twinReason({ local: { identity }, peers }: StartupView): string | undefined {
  if (identity === undefined) return undefined;
  const { clusterId, memberId } = identity;
  const twin = peers.find(
    (peer) => peer.kind === "member" && peer.clusterId === clusterId && peer.memberId === memberId,
  );
  if (twin === undefined) return undefined;
  return (
    `the data directory is that of member ${formatId(memberId)}, which runs at ${twin.urls.join()}: ` +
    "one of the two directories is a copy; move the copy away"
  );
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
