// SPDX-License-Identifier: Apache-2.0

import { GrpcCode } from "../../api/rpc-errors.ts";
import { RpcError } from "../../client/index.ts";
import type { Call } from "../command.ts";
import { openedSessions } from "../connect.ts";
import { ContextStore } from "../contexts/context-store.ts";
import { tellAdvice } from "./advice.ts";
import { diagnose } from "./diagnosis.ts";

const DIAGNOSIS_MS = 1000;
const NO_RESPONSE: readonly number[] = [GrpcCode.deadlineExceeded, GrpcCode.unavailable];

/** Names the likely causes if a command has got no response. */
export async function tellConnectionAdvice(
  io: Pick<Call, "terminal" | "environment">,
  { cause }: Error,
) {
  const { terminal, environment } = io;
  const opened = openedSessions.get(terminal);
  if (opened === undefined || !(cause instanceof RpcError) || !NO_RESPONSE.includes(cause.code))
    return;
  const { options } = opened;
  // A terminal has shown this while the command was waiting.
  if (options.onWait === undefined)
    tellAdvice(terminal, (await diagnose(options, DIAGNOSIS_MS)).advice);
  const saved = opened.isDefault ? new ContextStore(environment).names() : [];
  if (saved.length > 0)
    tellAdvice(
      terminal,
      `no context is current, so this has tried ${options.endpoints}: add --context with one of ${saved.join(", ")}`,
    );
}
