// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../cli/command.ts";
import { openSession, type Session } from "../cli/connect.ts";
import { dataTextOf, pollingFlags } from "../cli/ctl/polling.ts";
import { badArguments } from "../cli/failures/exit-code.ts";
import { boolFlag, textFlag } from "../cli/flags/flag.ts";
import {
  auditLogFlag,
  periodStart,
  savedArchiveFlags,
  savedArchiveOf,
} from "../cli/flags/recovery-flags.ts";
import { CtlGroup } from "../cli/help/command-groups.ts";
import { isInteractive } from "../cli/terminal/interactive.ts";
import type { HistorySettings } from "../top/changes/history-access.ts";

const HISTORY_FLAGS = ["since", "audit-log", ...Object.keys(savedArchiveFlags)];

export const top = command({
  words: ["top"],
  group: CtlGroup.maintenance,
  isOwn: true,
  isTopic: true,
  insteadOfArgument: "--endpoints names members",
  summary: "Shows a live view of the cluster",
  description:
    "Shows a live view of the cluster. The last lines of the screen name its keys, ? explains them.\n\n" +
    "Without a terminal, or with --once, prints the status once as text. The exit code is 0 if\n" +
    "the cluster is healthy. With -w json or -w yaml, prints it once in that format.",
  examples: ["top --endpoints=10.0.0.1:2379", "top --once", "top --once -w json"],
  synopsis: "top [options]",
  flags: {
    "allow-changes": boolFlag(
      "enable keys that change the cluster, with a prompt before each change",
    ),
    ...pollingFlags,
    mouse: boolFlag("click rows and keys; with Shift, the terminal selects text as before", {
      value: true,
    }),
    since: textFlag("the screen Changes lists those after this revision or time, such as 6h", {
      value: "1h",
    }),
    ...savedArchiveFlags,
    "audit-log": auditLogFlag,
    once: boolFlag("print the status once as text; exit code 0 if the cluster is healthy"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const session = await openSession(call);
  const { format, options, context } = session;
  const dataText = await dataTextOf(format);
  // The screen itself shows calls that fail or wait.
  const { onWait: _, ...client } = options;
  const metricsEndpoints = call.values.list("metrics-endpoints");
  const isLive = !dataText && !call.values.bool("once") && isInteractive(call);
  const unused = HISTORY_FLAGS.find((name) => call.values.changed(name));
  if (!isLive && unused !== undefined)
    throw badArguments(`--${unused} is for the screen Changes; without it, use etcdx changes`);
  const { runTop } = await import("../top/run.ts");
  const allowsChanges = call.values.bool("allow-changes");
  const hasMouse = call.values.bool("mouse");
  const out = (text: string): void => call.terminal.out(text);
  const error = (text: string): void => call.terminal.error(text);
  return runTop({
    client,
    isInteractive: isLive,
    dataText,
    context,
    metricsEndpoints,
    allowsChanges,
    hasMouse,
    out,
    error,
    history: await historySettings(call, session),
  });
}

async function historySettings(call: Call, session: Session): Promise<HistorySettings> {
  const { auditIndex } = await import("../cli/keys/audit-logs.ts");
  const { commandFor } = await import("../cli/keys/undo-query.ts");
  const since = periodStart(call.values.text("since"));
  return {
    since,
    archive: savedArchiveOf(call.values),
    readAudit: (note) =>
      auditIndex({ ...call, reporter: { note } }, since.kind === "time" ? since.unixMs : 0),
    command: (words, flags = [], prefix) => commandFor({ call, session }, words, flags, prefix),
  };
}
