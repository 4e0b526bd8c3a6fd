// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../../cli/command.ts";
import { ContextStore } from "../../../cli/contexts/context-store.ts";
import { contextArgument, oneName, withRecords } from "./context-call.ts";

export const contextRemove = command({
  words: ["context", "remove"],
  summary: "Removes a context, but not its certificates",
  examples: ["context remove staging"],
  synopsis: "remove <context>",
  args: { context: { ...contextArgument, required: true } },
  run,
});

function run(call: Call): Promise<number> {
  const name = oneName(call);
  const store = new ContextStore(call.environment);
  return withRecords(call, (records) => {
    const isCurrent = store.isCurrent(name);
    store.remove(name);
    if (isCurrent) store.use(undefined);
    records.write(
      () => ({ name, removed: true }),
      () => [`Context ${name} removed${isCurrent ? "; no context is current now" : ""}\n`],
    );
  });
}
