// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../../cli/command.ts";
import { overridingVariable } from "../../../cli/contexts/connection-source.ts";
import { ContextStore } from "../../../cli/contexts/context-store.ts";
import { forceFlag } from "../../../cli/failures/command-reporter.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";
import { boolFlag } from "../../../cli/flags/flag.ts";
import { contextArgument, oneName, withRecords } from "./context-call.ts";

export const contextUse = command({
  words: ["context", "use"],
  summary: "Makes a context the current one",
  description:
    "Makes a context the current one.\n\n" +
    "It applies in all shells and scripts of this user. For one shell, set ETCDCTL_CONTEXT instead.",
  examples: ["context use prod", "context use --none"],
  synopsis: "use <context>",
  args: { context: contextArgument },
  flags: { none: boolFlag("have no current context"), force: forceFlag },
  run,
});

function run(call: Call): Promise<number> {
  const { values, positional, environment, reporter } = call;
  if (values.bool("none") && positional.length > 0) throw badArguments("--none takes no name");
  const name = values.bool("none") ? undefined : oneName(call);
  const store = new ContextStore(environment);
  return withRecords(call, (records) => {
    if (name !== undefined) store.read(name);
    const variable = overridingVariable(environment, name);
    if (variable !== undefined)
      reporter.refuseUnlessForced(
        `in this shell, ${variable} overrides the current context; run: unset ${variable}`,
      );
    store.use(name);
    records.write(
      () => ({ name, current: name !== undefined }),
      () => [name === undefined ? "No context is current\n" : `The current context is ${name}\n`],
    );
  });
}
