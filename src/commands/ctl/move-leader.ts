// SPDX-License-Identifier: Apache-2.0

import { MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { parseGoInteger, strconvError } from "../../base/go-number.ts";
import { type Call, command } from "../../cli/command.ts";
import { commandDeadline, openSession, printAnswer, withClient } from "../../cli/connect.ts";
import { type MemberWord, memberWord, withMember } from "../../cli/ctl/named-member.ts";
import { badArguments, ExitCode } from "../../cli/failures/exit-code.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import type { LeaderMoved } from "../../cli/print/printable.ts";
import type { Client } from "../../client/index.ts";

export const moveLeader = command({
  words: ["move-leader"],
  group: CtlGroup.maintenance,
  summary: "Transfers leadership to another member",
  examples: ["move-leader n2"],
  synopsis: "move-leader <transferee-member-id>",
  args: {
    "transferee-member-id": {
      name: "transferee-member-id",
      required: true,
      description: "name or ID of the new leader",
    },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const member = transferee(call);
  const session = await openSession(call);
  const deadlineMs = commandDeadline(call.values);
  const { endpoints } = session.options;
  for (const endpoint of endpoints) {
    const moved = await withClient({ ...session.options, endpoints: [endpoint] }, (client) =>
      moveFrom(client, member, deadlineMs),
    );
    if (moved === undefined) continue;
    printAnswer(call.terminal, session.format, session.printer.moveLeader, moved);
    return ExitCode.success;
  }
  const text = `no leader endpoint given at [${endpoints.join(" ")}]`;
  throw badArguments(text);
}

function transferee(call: Call): MemberWord {
  const { positional, program } = call;
  const [word] = positional;
  if (word === undefined || positional.length !== 1) {
    throw badArguments("move-leader command needs 1 argument");
  }
  if (program.isExact !== true) return memberWord(call, word);
  const id = parseGoInteger(word, { signed: false, bits: 64, base: 16 });
  if (id.ok) return { id: id.value, name: undefined };
  throw badArguments(strconvError("ParseUint", word, id.reason));
}

/** Undefined if the member is not the leader. */
async function moveFrom(
  client: Client,
  member: MemberWord,
  deadlineMs: number,
): Promise<LeaderMoved | undefined> {
  const status = await client.call(MaintenanceService.status, {}, { deadlineMs, repeatable: true });
  const from = status.leader;
  if (status.header?.memberId !== from) return undefined;
  return withMember(client, member, deadlineMs, async (to) => {
    const request = { targetID: to };
    const response = await client.call(MaintenanceService.moveLeader, request, { deadlineMs });
    return { from, to, response };
  });
}
