// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../cli/command.ts";
import { openTimedSession, printAnswer, withClient } from "../../cli/connect.ts";
import { putRequest } from "../../cli/ctl/kv-requests.ts";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, textFlag } from "../../cli/flags/flag.ts";
import { rejectExtraWords } from "../../cli/flags/ignored-input.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { isPersonHelped } from "../../cli/terminal/interactive.ts";
import { readRest } from "../../cli/terminal/line-reader.ts";

export const put = command({
  words: ["put"],
  group: CtlGroup.keyValue,
  summary: "Writes a key",
  description: `Writes a key.

Without a value on the command line, and without --ignore-value, the value is read from the
standard input, as in "put <key> < file".

A value that begins with a dash is parsed as a flag, unless "--" comes before it:
"put <key> -- <value>" or "put -- <key> <value>".`,
  examples: ["put greeting hello", "put /app/config < config.json"],
  synopsis: "put [options] <key> <value> (<value> can also be given from stdin)",
  args: {
    key: { name: "key", required: true, description: "key to write" },
    value: {
      name: "value",
      description: "value of the key; read from the standard input if missing",
    },
  },
  flags: {
    lease: textFlag("ID in hexadecimal of the lease to attach to the key", { value: "0" }),
    "prev-kv": boolFlag("return the previous key-value pair"),
    "ignore-value": boolFlag("keep the current value"),
    "ignore-lease": boolFlag("keep the current lease"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  if (call.program.isExact !== true) rejectExtraWords(call.positional, 2);
  const request = putRequest(call, () => readValue(call));
  const session = await openTimedSession(call);
  const { deadlineMs } = session;
  const response = await withClient(session.options, (client) =>
    client.call(KVService.put, request, { deadlineMs }),
  );
  printAnswer(call.terminal, session.format, session.printer.put, response);
  return ExitCode.success;
}

/** The standard input; if it is unreadable it counts as empty, as in etcdctl. */
function readValue({ terminal, program }: Call): Uint8Array {
  if (terminal.inIsTerminal() && isPersonHelped(program, terminal)) {
    terminal.error("reading the value from the terminal; Ctrl-D on an empty line ends it\n");
  }
  try {
    return readRest(terminal);
  } catch (error) {
    if (error instanceof CommandFailure) return new Uint8Array(0);
    throw error;
  }
}
