// SPDX-License-Identifier: Apache-2.0

import { LeaseService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { boolFlag } from "../../../cli/flags/flag.ts";
import { leaseArgument, orFail } from "./lease-arguments.ts";

export const leaseTimeToLive = command({
  words: ["lease", "timetolive"],
  summary: "Shows the remaining time to live of a lease",
  examples: ["lease timetolive --keys 32695410dcc0ca06"],
  synopsis: "timetolive <leaseID> [options]",
  args: {
    leaseID: { name: "leaseID", required: true, description: "lease ID in hexadecimal" },
  },
  flags: {
    keys: boolFlag("also show the keys attached to the lease"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const id = leaseArgument(call, "lease timetolive command needs lease ID as argument");
  const session = await openSession(call);
  const keys = call.values.bool("keys");
  const response = await withClient(session.options, (client) => {
    const request = { ID: id, keys };
    const answer = client.call(LeaseService.leaseTimeToLive, request, { repeatable: true });
    return orFail(answer, ExitCode.badConnection, (message) => message);
  });
  const answer = { response, keys };
  printAnswer(call.terminal, session.format, session.printer.leaseTimeToLive, answer);
  return ExitCode.success;
}
