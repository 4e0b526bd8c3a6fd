// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../../cli/command.ts";
import { ContextStore } from "../../../cli/contexts/context-store.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";
import { contextArgument, fieldText, oneName, shownContext, withRecords } from "./context-call.ts";

export const contextShow = command({
  words: ["context", "show"],
  summary: "Shows the settings of a context, or of the current one",
  examples: ["context show", "context show prod -w yaml"],
  synopsis: "show [context]",
  args: { context: contextArgument },
  run,
});

function run(call: Call): Promise<number> {
  const store = new ContextStore(call.environment);
  const name =
    call.positional.length > 0
      ? oneName(call)
      : call.environment["ETCDCTL_CONTEXT"] || store.current();
  if (name === undefined) throw badArguments("no context is current: name one");
  return withRecords(call, (records) => {
    const shown = { ...shownContext(store, name), file: store.fileOf(name) };
    const width = Math.max(...Object.keys(shown).map(({ length }) => length));
    records.write(
      () => shown,
      () => Object.entries(shown).map(([key, to]) => `${key.padEnd(width)}  ${fieldText(to)}\n`),
    );
  });
}
