// SPDX-License-Identifier: Apache-2.0

import type { LeaseKeepAliveResponse } from "../../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../api/rpc-errors.ts";
import { leaseHex } from "../../../base/lease-hex.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { boolFlag } from "../../../cli/flags/flag.ts";
import { keepAliveOnce, leaseKeepAlives } from "../../../client/index.ts";
import { leaseArgument, orFail } from "./lease-arguments.ts";

export const leaseKeepAlive = command({
  words: ["lease", "keep-alive"],
  summary: "Keeps a lease alive until it is revoked or expires",
  examples: ["lease keep-alive 32695410dcc0ca06"],
  synopsis: "keep-alive [options] <leaseID>",
  args: {
    leaseID: { name: "leaseID", required: true, description: "lease ID in hexadecimal" },
  },
  flags: {
    once: boolFlag("renew the lease once and exit"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const id = leaseArgument(call, "lease keep-alive command needs lease ID as argument");
  const { terminal, values } = call;
  const session = await openSession(call);
  const { format, printer, options } = session;
  const print = (response: LeaseKeepAliveResponse): void =>
    printAnswer(terminal, format, printer.leaseKeepAlive, response);
  if (values.bool("once")) {
    const answer = await withClient(options, (client) =>
      orFail(keepAliveOnce(client, id), ExitCode.badConnection, (message) => message),
    );
    if (answer.TTL <= 0) {
      throw new CommandFailure(ExitCode.badConnection, rpcErrors.leaseNotFound.message);
    }
    print(answer);
    return ExitCode.success;
  }
  await withClient(options, async (client) => {
    for await (const response of leaseKeepAlives(client, id, options.dialTimeoutMs))
      print(response);
  });
  if (format === "simple") terminal.out(`lease ${leaseHex(id)} expired or revoked.\n`);
  return ExitCode.success;
}
