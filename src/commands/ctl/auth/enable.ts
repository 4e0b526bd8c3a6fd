// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../api/rpc-errors.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openTimedSession, withClient } from "../../../cli/connect.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { type Client, RpcError } from "../../../client/index.ts";
import { refuseArguments } from "./auth-arguments.ts";

export const authEnable = command({
  words: ["auth", "enable"],
  summary: "Enables authentication",
  examples: ["auth enable"],
  synopsis: "enable",
  run,
});

async function run(call: Call): Promise<number> {
  refuseArguments(call, "enable");
  const { options, deadlineMs } = await openTimedSession(call);
  await withClient(options, (client) => enable(client, deadlineMs));
  call.terminal.out("Authentication Enabled\n");
  return ExitCode.success;
}

/** Grants root its role if only that is missing. */
async function enable(client: Client, deadlineMs: number): Promise<void> {
  try {
    await client.call(AuthService.authEnable, {}, { deadlineMs });
  } catch (error) {
    if (!(error instanceof RpcError) || error.details !== rpcErrors.rootRoleNotExist.message) {
      throw error;
    }
    await client.call(AuthService.roleAdd, { name: "root" }, { deadlineMs });
    await client.call(AuthService.userGrantRole, { user: "root", role: "root" }, { deadlineMs });
    await enable(client, deadlineMs);
  }
}
