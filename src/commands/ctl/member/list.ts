// SPDX-License-Identifier: Apache-2.0

import { ClusterService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openTimedSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { textFlag } from "../../../cli/flags/flag.ts";

export const memberList = command({
  words: ["member", "list"],
  summary: "Lists the members of the cluster",
  examples: ["member list -w table"],
  synopsis: "list",
  flags: {
    consistency: textFlag("l for linearizable reads, s for serializable reads", { value: "l" }),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { values, terminal } = call;
  const consistency = values.text("consistency");
  if (consistency !== "l" && consistency !== "s") {
    // The text names the flag of `get`, as etcdctl's does (ctlv3/command/util.go, v3.7.4).
    throw new CommandFailure(ExitCode.badFeature, 'unknown consistency flag "l"');
  }
  const session = await openTimedSession(call, { isList: true });
  const options = { deadlineMs: session.deadlineMs, repeatable: true };
  const request = { linearizable: consistency === "l" };
  const response = await withClient(session.options, (client) =>
    client.call(ClusterService.memberList, request, options),
  );
  printAnswer(terminal, session.format, session.printer.memberList, response);
  return ExitCode.success;
}
