// SPDX-License-Identifier: Apache-2.0

import { catchUp } from "../replica/index.ts";
import type { MemberBase } from "./base.ts";

const CALLER = "assembly/client-snapshot.ts";

/** The state for `snapshot save`. As in etcd, a member that cannot be current sends what it has. */
export async function openClientSnapshot(base: MemberBase): ReturnType<MemberBase["exportStore"]> {
  const { config, member, logger } = base;
  const warn = (cause: string, nextStep: string): void =>
    logger.log("warn", CALLER, `${cause}; it may lack acknowledged writes`, {
      "next-step": nextStep,
    });
  // A follower may have acknowledged writes that not even the leader has applied.
  if (config.followerCommit && !(await catchUp(member.loop, config))) {
    warn(
      "no quorum has confirmed the snapshot",
      "if the quorum is lost, stop the member and run etcdx util recover",
    );
  }
  return base.exportStore("database", [], async () => {
    if (await member.commitStoreUnlessStalled(config.requestTimeoutMs)) return;
    warn(
      "the snapshot has the store's last commit, because the WAL is stalled",
      "save a snapshot at another member",
    );
  });
}
