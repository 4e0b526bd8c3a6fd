// SPDX-License-Identifier: Apache-2.0

import { ClusterService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { changeMember, memberWord } from "../../../cli/ctl/named-member.ts";
import { changeMembers } from "./refused-change.ts";

export const memberRemove = command({
  words: ["member", "remove"],
  summary: "Removes a member from the cluster",
  examples: ["member remove n4"],
  synopsis: "remove <memberID>",
  args: {
    member: { name: "member", required: true, description: "member name or ID" },
  },
  run,
});

async function run(call: Call): Promise<number> {
  return changeMember(
    call,
    memberWord(call),
    (client, ID, deadlineMs) =>
      changeMembers(call, client, deadlineMs, () =>
        client.call(ClusterService.memberRemove, { ID }, { deadlineMs }),
      ),
    (printer) => printer.memberRemove,
  );
}
