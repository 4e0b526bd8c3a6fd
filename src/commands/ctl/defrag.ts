// SPDX-License-Identifier: Apache-2.0

import { MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { formatGoDuration } from "../../base/go-duration.ts";
import { type Call, command } from "../../cli/command.ts";
import { commandDeadline, withClient } from "../../cli/connect.ts";
import { openEndpointSession } from "../../cli/ctl/endpoints.ts";
import { ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag } from "../../cli/flags/flag.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { RpcError } from "../../client/index.ts";

export const defrag = command({
  words: ["defrag"],
  group: CtlGroup.maintenance,
  summary: "Defragments the database of members to free disk space",
  examples: ["defrag --cluster"],
  synopsis: "defrag",
  persistentFlags: {
    cluster: boolFlag("use all members of the cluster as endpoints"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { terminal, values } = call;
  const session = await openEndpointSession(call);
  let failed = false;
  for (const endpoint of session.endpoints) {
    await withClient({ ...session.options, endpoints: [endpoint] }, async (client) => {
      const options = { deadlineMs: commandDeadline(values) };
      const start = process.hrtime.bigint();
      const took = (): string => formatGoDuration(process.hrtime.bigint() - start);
      try {
        await client.call(MaintenanceService.defragment, {}, options);
        terminal.out(`Finished defragmenting etcd member[${endpoint}]. took ${took()}\n`);
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        failed = true;
        const text = `Failed to defragment etcd member[${endpoint}]. took ${took()}.`;
        terminal.error(`${text} (${error.message})\n`);
      }
    });
  }
  return failed ? ExitCode.error : ExitCode.success;
}
