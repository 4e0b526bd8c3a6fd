// SPDX-License-Identifier: Apache-2.0

import { type Message, MessageType } from "../../src/core/raft/index.ts";
import { story } from "./story.ts";

/** Sends entries one by one, so that an old one arrives without those of the new term. */
const TUNING = { messageBytes: 1, followerCommitChance: 100 };

/**
 * The one situation in which counting replicas is not enough, for a leader or for a follower
 * (Figure 8 of the Raft paper). It hardly ever happens by chance.
 */
export function figureEight(): Promise<void> {
  return story(
    3,
    async (cluster) => {
      const first = await cluster.leader();
      const second = await cluster.follower();
      const third = cluster.machines.find((machine) => machine !== first && machine !== second);
      let isLost = (_message: Message): boolean => false;
      const lost = cluster.keep((message) => isLost(message));

      cluster.cut(first);
      const index = first.log.lastIndex + 1;
      cluster.write(first, "a", "old");
      await cluster.until(() => first.log.safeIndex === index, "only the first one has the entry");

      isLost = ({ type, from }) => type === MessageType.MsgApp && from === second.id;
      await cluster.elect(second);
      cluster.cut(second);
      cluster.heal(first);

      // What it would refuse tells the leader what it lacks.
      isLost = ({ term, index: before, logTerm, entries }) =>
        entries.some((entry) => entry.term === term) && third?.log.term(before) === logTerm;
      await cluster.elect(first);
      const isOnMajority = () => third?.log.term(index) === first.log.term(index);
      await cluster.until(isOnMajority, "the third one has it, too");
      cluster.write(first, "b", "makes the leader sync again");
      await cluster.run(200);
      // An append without entries still says what the leader has stored.
      const probe = lost.findLast((message) => message.to === third?.id && message.index === index);
      if (probe !== undefined) cluster.deliver({ ...probe, entries: [] });
      await cluster.run(50);

      isLost = () => false;
      cluster.cut(first);
      cluster.heal(second);
      await cluster.elect(second);
      await cluster.put("a", "new");
    },
    TUNING,
  );
}
