// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { makeDurableDirectory } from "../../base/durable-directory.ts";
import { errorText } from "../../base/error-text.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import { requireServerPlatform } from "../../base/server-platform.ts";
import { printable } from "../../base/terminal-text.ts";
import type { Call } from "../../cli/command.ts";
import { openSession } from "../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { CONTEXT } from "../../cli/flags/client-config.ts";
import { variableName } from "../../cli/flags/environment.ts";
import type { ClientOptions } from "../../client/index.ts";
import { WalError } from "../../core/wal/index.ts";
import { recorderPaths } from "../../member/index.ts";
import { lockMemberDirectory } from "../../platform/data-directory-lock.ts";
import { setHeapGrowth } from "../../platform/memory.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { osRandom } from "../../platform/os-random.ts";
import { catchStopSignals } from "../../platform/signals.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { connect, Recorder, type Source } from "../../recovery/record/index.ts";
import { installCrashHandler } from "../server/crash-handler.ts";
import { openProgramLog } from "../server/program-log.ts";
import { serveMonitoring } from "./monitoring.ts";
import { checkSpace, planText, readSettings, type Settings, versionWarning } from "./plan.ts";

const CALLER = "backup/run.ts";
/** Nearly all of the heap is garbage, for which V8 would size it by the machine's memory. */
const HEAP_GROWTH_PERCENT = 30;

/** Versions and errors come from the cluster. */
const escaped = (text: string): string => text.replace(/.+/g, (line) => printable(line));

export async function runBackup(call: Call): Promise<number> {
  try {
    requireServerPlatform();
    const settings = readSettings(call);
    const { options, context } = await openSession(call);
    const { onWait: _, ...given } = options;
    const isNamed = call.values.changed(CONTEXT) || call.environment[variableName(CONTEXT)];
    const current = isNamed ? undefined : context;
    const clientOptions = { ...given, seeksLeader: false };
    if (call.values.bool("dry-run")) {
      const source = await connect(clientOptions);
      source.client.close();
      printPlan(call, source, settings);
    } else await record(call, settings, clientOptions, current);
    return ExitCode.success;
  } catch (cause) {
    if (cause instanceof CommandFailure) throw cause;
    throw new CommandFailure(ExitCode.error, escaped(failureOf(cause, call)), { cause });
  }
}

/** The remedies in the errors of a WAL are for members. */
function failureOf(cause: unknown, { values }: Call): string {
  if (!(cause instanceof WalError)) return errorText(cause);
  const { wal } = recorderPaths(values.text("data-dir"));
  return (
    `cannot use ${wal}: ${cause.problem}. Check the disk and its free space, and start this command ` +
    "again. If that fails too, move that directory away: the backups stay, and a new timeline begins"
  );
}

function printPlan({ terminal }: Call, source: Source, settings: Settings): void {
  checkSpace(source, settings);
  const warning = versionWarning(source);
  const lines = warning === undefined ? [] : [`Warning: ${warning}`];
  terminal.out(`${escaped([planText(source, settings), ...lines].join("\n"))}\n`);
}

/**
 * Prints the plan for a new directory, and otherwise warns once about each old release.
 * @param current the current context, if nothing else has named the cluster
 */
function acceptor(call: Call, settings: Settings, logger: Logger, current: string | undefined) {
  let warned: string | undefined;
  let unchecked = current;
  return (source: Source, recordedId: bigint | undefined): void => {
    const isNew = recordedId === undefined;
    if (unchecked !== undefined) checkCurrentContext(unchecked, source, recordedId, logger);
    // The endpoints are fixed from now on, so another cluster there is a restored one.
    unchecked = undefined;
    const warning = versionWarning(source);
    if (isNew) printPlan(call, source, settings);
    else if (warning !== undefined && warning !== warned) logger.log("warn", CALLER, warning);
    warned = warning;
  };
}

/** `context use` must not send a restarted command to another cluster. */
function checkCurrentContext(
  name: string,
  source: Source,
  recordedId: bigint | undefined,
  logger: Logger,
): void {
  if (recordedId !== undefined && recordedId !== source.clusterId)
    throw new CommandFailure(
      ExitCode.error,
      `--data-dir has the backups of cluster ${recordedId.toString(16)}, but the current context ${name} is another cluster: ` +
        `name the earlier one with --context, or use another --data-dir. Only if you have restored that cluster at ${name}, add --context ${name}`,
    );
  const text = `this uses the current context, which can change; to keep this cluster, add --context ${name}`;
  logger.log("warn", CALLER, text);
}

async function record(
  call: Call,
  settings: Settings,
  clientOptions: ClientOptions,
  current: string | undefined,
) {
  setHeapGrowth(HEAP_GROWTH_PERCENT);
  const { config, dataDir, metricsUrls } = settings;
  const [disk, paths, clock] = [new NodeDisk(), recorderPaths(dataDir), systemClock];
  makeDurableDirectory(disk, paths.member, DIRECTORY_MODE);
  const lock = await lockMemberDirectory({
    memberDirectory: paths.member,
    walDirectory: paths.wal,
  });
  const { logger, flush } = await openProgramLog(call.terminal);
  const platform = { disk, clock, timers: systemTimers, random: osRandom, logger };
  const accept = acceptor(call, settings, logger, current);
  const recorder = new Recorder({ ...platform, config, paths, clientOptions, accept });
  const signals = catchStopSignals(process);
  const stop = new AbortController();
  const received = signals.received.finally(() => stop.abort());
  const crashHandler = installCrashHandler(process, logger);
  try {
    const listeners = await serveMonitoring(metricsUrls, { recorder, config, clock });
    await recorder
      .run(stop.signal)
      .finally(() => Promise.all(listeners.map((each) => each.close())));
    logger.log("info", CALLER, "stopped recording", { revision: recorder.recording?.log.revision });
  } finally {
    await lock.release();
    crashHandler.release();
    flush();
  }
  signals.finish(await received);
}
