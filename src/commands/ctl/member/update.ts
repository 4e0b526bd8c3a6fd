// SPDX-License-Identifier: Apache-2.0

import { ClusterService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { checkedUrls, givenUrls } from "../../../cli/ctl/member-arguments.ts";
import { changeMember, memberWord } from "../../../cli/ctl/named-member.ts";
import { textFlag } from "../../../cli/flags/flag.ts";

export const memberUpdate = command({
  words: ["member", "update"],
  summary: "Changes the peer URLs of a member",
  examples: ["member update n2 --peer-urls=http://10.0.0.5:2380"],
  synopsis: "update <memberID> [options]",
  args: {
    member: { name: "member", required: true, description: "member name or ID" },
  },
  flags: {
    "peer-urls": textFlag("new peer URLs of the member, comma-separated"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const member = memberWord(call);
  const urls = givenUrls(call);
  return changeMember(
    call,
    member,
    (client, ID, deadlineMs) => {
      const request = { ID, peerURLs: checkedUrls(urls) };
      return client.call(ClusterService.memberUpdate, request, { deadlineMs });
    },
    (printer) => printer.memberUpdate,
  );
}
