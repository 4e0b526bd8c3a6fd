// SPDX-License-Identifier: Apache-2.0

import { catchUp } from "../replica/index.ts";
import type { MemberBase } from "./base.ts";
import type { Peers } from "./peers.ts";

const CALLER = "assembly/client-snapshot.ts";

/**
 * The state for `snapshot save`. The member first catches up with all acknowledged writes. If it cannot, it
 * sends what it has, as in etcd, unless it `mustBeCurrent`. It sends less than it has applied only as a last survivor.
 */
export async function openClientSnapshot(
  base: MemberBase,
  { links }: Peers,
  mustBeCurrent: boolean,
): ReturnType<MemberBase["exportStore"]> {
  const { config, member, logger } = base;
  const warn = (cause: string, nextStep: string): void => {
    const text = `${cause}; it may lack acknowledged writes`;
    if (mustBeCurrent) throw new Error(`${text}: use another member, or add --allow-stale`);
    logger.log("warn", CALLER, text, { "next-step": nextStep });
  };
  if (!(await catchUp(member.loop, config))) {
    warn(
      "no quorum has confirmed the snapshot",
      "if the quorum is lost, stop the member and run etcdx util recover",
    );
  }
  return base.exportStore("database", [], async () => {
    if (await member.commitStoreUnlessStalled(config.requestTimeoutMs)) return;
    // A stalled member does not campaign, so it can still name a leader that is gone.
    const hasLeader = member.loop.status().leader !== 0n && !links.hasLostConnection(0);
    if (
      hasLeader &&
      base.engines.replica.confState.voters.some((id) => id !== member.loop.memberId)
    )
      throw new Error(
        "this member's WAL is stalled, so its snapshot would lack acknowledged writes; use another member",
      );
    warn(
      "the snapshot has the store's last commit, because the WAL is stalled",
      "if another member still runs, save a snapshot there",
    );
  });
}
