// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../../base/error-text.ts";
import { type Call, command } from "../../../cli/command.ts";
import { ContextStore } from "../../../cli/contexts/context-store.ts";
import { fieldText, shownContext, withRecords } from "./context-call.ts";

export const contextList = command({
  words: ["context", "list"],
  summary: "Lists the contexts; * marks the current one",
  examples: ["context list", "context list -w json"],
  synopsis: "list",
  run,
});

function run(call: Call): Promise<number> {
  const store = new ContextStore(call.environment);
  return withRecords(call, (records) => {
    const names = store.names();
    if (names.length === 0) call.terminal.error("no contexts; see etcdx ctl context add --help\n");
    const width = Math.max(...names.map(({ length }) => length));
    for (const name of names) {
      const shown = shownOrProblem(store, name);
      const text = fieldText(shown["error"] ?? shown["endpoints"] ?? shown["discovery-srv"]);
      records.write(
        () => shown,
        () => [`${shown["current"] ? "*" : " "} ${name.padEnd(width)}  ${text}\n`],
      );
    }
  });
}

/** One damaged file must not hide the other contexts. */
function shownOrProblem(
  store: ContextStore,
  name: string,
): Record<string, string | boolean | string[]> {
  try {
    return shownContext(store, name);
  } catch (error) {
    return { name, current: store.isCurrent(name), error: errorText(error) };
  }
}
