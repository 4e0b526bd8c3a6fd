// SPDX-License-Identifier: Apache-2.0

import { ClusterService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openTimedSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { checkedUrls, givenUrls } from "../../../cli/ctl/member-arguments.ts";
import { startCommand, startSettings } from "../../../cli/ctl/start-command.ts";
import { badArguments, ExitCode } from "../../../cli/failures/exit-code.ts";
import { boolFlag, textFlag } from "../../../cli/flags/flag.ts";
import { isInteractive } from "../../../cli/terminal/interactive.ts";
import { changeMembers } from "./refused-change.ts";

export const memberAdd = command({
  words: ["member", "add"],
  summary: "Adds a member to the cluster",
  examples: ["member add n4 --peer-urls=http://10.0.0.4:2380"],
  synopsis: "add <memberName> [options]",
  args: {
    name: { name: "name", required: true, description: "name of the new member" },
  },
  flags: {
    "peer-urls": textFlag("peer URLs of the new member, comma-separated"),
    learner: boolFlag("add it as a non-voting learner"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { values, terminal } = call;
  const name = newName(call);
  const urls = givenUrls(call);
  const session = await openTimedSession(call);
  const { deadlineMs } = session;
  const request = { peerURLs: checkedUrls(urls), isLearner: values.bool("learner") };
  const response = await withClient(session.options, (client) =>
    changeMembers(call, client, deadlineMs, () =>
      client.call(ClusterService.memberAdd, request, { deadlineMs }),
    ),
  );
  printAnswer(terminal, session.format, session.printer.memberAdd, response);
  if (session.format !== "simple") return ExitCode.success;
  const { member, members } = response;
  const added = { name, urls, member, members };
  terminal.out(
    isInteractive(call)
      ? `\nStart it on its machine, with an empty data directory:\n\n${startCommand(added)}`
      : startSettings(added),
  );
  return ExitCode.success;
}

function newName({ positional }: Call): string {
  const [name] = positional;
  if (name === undefined) {
    throw badArguments("member name not provided");
  }
  if (positional.length === 1) return name;
  const hints = positional
    .filter((word) => word.toLowerCase().startsWith("http"))
    .map((word) => `, did you mean --peer-urls=${word}`);
  throw badArguments(["too many arguments", ...hints].join(""));
}
