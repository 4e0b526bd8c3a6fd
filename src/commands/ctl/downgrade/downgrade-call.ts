// SPDX-License-Identifier: Apache-2.0

import {
  type DowngradeRequest_DowngradeAction as DowngradeAction,
  MaintenanceService,
} from "../../../api/gen/etcdserverpb.ts";
import type { Call } from "../../../cli/command.ts";
import { openTimedSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { badArguments, ExitCode } from "../../../cli/failures/exit-code.ts";

export function target({ positional: [version, ...more] }: Call): string {
  const refusal =
    version === undefined
      ? "TARGET_VERSION not provided"
      : more.length > 0
        ? "too many arguments"
        : "target version not provided";
  if (version && more.length === 0) return version;
  throw badArguments(refusal);
}

export async function downgrade(
  call: Call,
  action: DowngradeAction,
  done: string,
  version: string,
): Promise<number> {
  const session = await openTimedSession(call);
  const { deadlineMs } = session;
  const { format, printer, options } = session;
  const response = await withClient(options, (client) =>
    client.call(MaintenanceService.downgrade, { action, version }, { deadlineMs }),
  );
  printAnswer(call.terminal, format, printer.downgrade, { done, response });
  return ExitCode.success;
}
