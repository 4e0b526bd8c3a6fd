// SPDX-License-Identifier: Apache-2.0

import { MaintenanceService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { commandDeadline, printAnswer, withClient } from "../../../cli/connect.ts";
import { openEndpointSession } from "../../../cli/ctl/endpoints.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { int64Flag } from "../../../cli/flags/flag.ts";
import type { EndpointHashKv } from "../../../cli/print/printable.ts";
import { RpcError } from "../../../client/index.ts";

export const endpointHashKv = command({
  words: ["endpoint", "hashkv"],
  summary: "Shows the hash of the key-value history of each endpoint",
  examples: ["endpoint hashkv --cluster"],
  synopsis: "hashkv",
  flags: {
    rev: int64Flag("hash up to this revision, 0 for the latest"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const session = await openEndpointSession(call);
  if (call.program.isExact !== true && session.endpoints.length > 1) {
    const { compareHashes } = await import("./compare-hashes.ts");
    return compareHashes(call, session);
  }
  const request = { revision: call.values.counter("rev") };
  const found: EndpointHashKv[] = [];
  let lastError: RpcError | undefined;
  for (const endpoint of session.endpoints) {
    await withClient({ ...session.options, endpoints: [endpoint] }, async (client) => {
      try {
        const options = { deadlineMs: commandDeadline(call.values), repeatable: true };
        const hashKv = await client.call(MaintenanceService.hashKV, request, options);
        found.push({ endpoint, hashKv });
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        lastError = error;
        const text = `Failed to get the hash of endpoint ${endpoint} (${error.message})\n`;
        call.terminal.error(text);
      }
    });
  }
  printAnswer(call.terminal, session.format, session.printer.endpointHashKv, found);
  if (lastError !== undefined) {
    throw new CommandFailure(ExitCode.error, lastError.message, { cause: lastError });
  }
  return ExitCode.success;
}
