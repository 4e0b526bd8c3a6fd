// SPDX-License-Identifier: Apache-2.0

import { LeaseService } from "../../../api/gen/etcdserverpb.ts";
import { parseGoInt64 } from "../../../base/go-number.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openTimedSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { badArguments, ExitCode } from "../../../cli/failures/exit-code.ts";
import { orFail } from "./lease-arguments.ts";

export const leaseGrant = command({
  words: ["lease", "grant"],
  summary: "Grants a lease",
  examples: ["lease grant 60"],
  synopsis: "grant <ttl>",
  args: {
    ttl: { name: "ttl", required: true, description: "time to live in seconds" },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const TTL = ttlArgument(call);
  const session = await openTimedSession(call);
  const { deadlineMs } = session;
  const response = await withClient(session.options, (client) => {
    const answer = client.call(LeaseService.leaseGrant, { TTL }, { deadlineMs, repeatable: true });
    return orFail(answer, ExitCode.error, (message) => `failed to grant lease (${message})`);
  });
  printAnswer(call.terminal, session.format, session.printer.leaseGrant, response);
  return ExitCode.success;
}

function ttlArgument({ positional }: Call): number {
  const [word] = positional;
  if (word === undefined || positional.length !== 1) {
    throw badArguments("lease grant command needs TTL argument");
  }
  const ttl = parseGoInt64(word, 10);
  if (ttl.ok) return Number(ttl.value);
  throw badArguments(`bad TTL (${ttl.error})`);
}
