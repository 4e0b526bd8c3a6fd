// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { decodeBytes, encodeText } from "../../base/byte-text.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { errorText } from "../../base/error-text.ts";
import { shellWord } from "../../base/shell-word.ts";
import { isReadable } from "../../base/terminal-text.ts";
import { type Call, command } from "../../cli/command.ts";
import { commandDeadline, openSession, withClient } from "../../cli/connect.ts";
import { badArguments, CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { Records } from "../../cli/keys/records.ts";
import { BROKEN_JSON, type Editing, editValue } from "../../cli/keys/value-editor.ts";
import { isConfirmed } from "../../cli/terminal/confirmation.ts";
import { isInteractive } from "../../cli/terminal/interactive.ts";

export const edit = command({
  words: ["edit"],
  group: CtlGroup.keyValue,
  isOwn: true,
  summary: "Edits a value in your editor",
  description:
    "Edits a value in your editor.\n\n" +
    "The editor is that of VISUAL or EDITOR. The key keeps its lease. If another client has\n" +
    "changed the key in the meantime, nothing is written, and your edits stay in a file.",
  examples: ["edit /app/config"],
  synopsis: "edit <key>",
  args: { key: { name: "key", required: true, description: "key" } },
  flags: {},
  run,
});

/** Opens a value in the user's editor, and writes it unless it was changed meanwhile. */
async function run(call: Call): Promise<number> {
  const { positional, values, environment, terminal } = call;
  const [word] = positional;
  if (word === undefined || positional.length > 1) {
    throw badArguments("edit command needs one key as its argument");
  }
  const key = encodeText(word);
  const { options, format, context } = await openSession(call);
  const records = await Records.open(call, format);
  const tell = (changed: boolean): number => {
    records.write(
      () => ({ key, changed }),
      () => [changed ? "OK\n" : "no changes\n"],
    );
    records.flush();
    return ExitCode.success;
  };
  const before = await withClient(options, async (client) => {
    const deadline = { deadlineMs: commandDeadline(values), repeatable: true };
    return (await client.call(KVService.range, { key }, deadline)).kvs[0];
  });
  const old = before?.value ?? EMPTY_BYTES;
  if (!isReadable(decodeBytes(old))) {
    const text =
      `the value is not text; run \`dump ${shellWord(word)} > FILE\`, change the key's line in ` +
      "FILE, and run `load FILE`, which keeps its lease";
    throw new CommandFailure(ExitCode.badFeature, text);
  }
  const write: Editing["write"] = (request) =>
    withClient(options, async (client) => {
      const deadline = { deadlineMs: commandDeadline(values) };
      return (await client.call(KVService.txn, request, deadline)).succeeded;
    });
  const acceptsBrokenJson = (): boolean =>
    isInteractive(call) && isConfirmed(terminal, context, `${BROKEN_JSON} Save it?`);
  try {
    return tell(await editValue({ key, before, environment, write, acceptsBrokenJson }));
  } catch (cause) {
    if (cause instanceof CommandFailure) throw cause;
    throw new CommandFailure(ExitCode.error, errorText(cause), { cause });
  }
}
