// SPDX-License-Identifier: Apache-2.0

import { LeaseService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { orFail } from "./lease-arguments.ts";

export const leaseList = command({
  words: ["lease", "list"],
  summary: "Lists all leases, the first to expire first",
  examples: ["lease list"],
  synopsis: "list",
  run,
});

async function run(call: Call): Promise<number> {
  const session = await openSession(call);
  const response = await withClient(session.options, (client) => {
    const answer = client.call(LeaseService.leaseLeases, {}, { repeatable: true });
    return orFail(answer, ExitCode.badConnection, (message) => message);
  });
  printAnswer(call.terminal, session.format, session.printer.leaseList, response);
  return ExitCode.success;
}
