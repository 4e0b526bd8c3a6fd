// SPDX-License-Identifier: Apache-2.0

import { CURRENT_SNAPSHOT } from "../../../api/current-snapshot.ts";
import { formatGoDuration } from "../../../base/go-duration.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import { type Call, command } from "../../../cli/command.ts";
import { commandDeadline, openSession, withClient } from "../../../cli/connect.ts";
import { badArguments, CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { boolFlag } from "../../../cli/flags/flag.ts";
import { rejectDash } from "../../../cli/flags/ignored-input.ts";
import { isPersonHelped } from "../../../cli/terminal/interactive.ts";
import { type LogFields, logLine } from "../../../cli/terminal/log-line.ts";
import { catchStopSignals } from "../../../cli/terminal/stop-signals.ts";
import type { Terminal } from "../../../cli/terminal/terminal.ts";
import { ByteProgress } from "../../../cli/util/byte-progress.ts";
import {
  type CallOptions,
  type Client,
  RpcError,
  type SnapshotTaker,
  snapshotStream,
  statusText,
} from "../../../client/index.ts";
import { PartFile } from "./part-file.ts";
import { pickSnapshotSource } from "./snapshot-source.ts";

export const snapshotSave = command({
  words: ["snapshot", "save"],
  summary: "Saves a snapshot of one member to a file",
  examples: ["snapshot save backup.db"],
  synopsis: "save <filename>",
  args: {
    filename: { name: "filename", required: true, description: "file to create or overwrite" },
  },
  ownFlags: {
    "allow-stale": boolFlag(
      "without a quorum, save what the member has, which may lack acknowledged writes",
    ),
  },
  run,
});

const CALLER = "snapshot/v3_snapshot.go";

const CLIENT_CALLER = "v3@v3.7.5/maintenance.go";

const TIMEOUT_FLAG = "command-timeout";

/** All failures after parsing the command line have the same exit code. */
function failure(message: string, cause?: unknown): CommandFailure {
  return new CommandFailure(ExitCode.interrupted, message, { cause });
}

async function run(call: Call): Promise<number> {
  const [path] = call.positional;
  if (path === undefined || call.positional.length !== 1) {
    const text = "snapshot save expects one argument <filename>";
    throw badArguments(text);
  }
  if (call.program.isExact !== true) rejectDash(path, "snapshot save");
  const session = await openSession(call);
  const isOne = session.options.endpoints.length === 1 || call.program.isExact === true;
  const options = isOne ? session.options : await pickSnapshotSource(session.options);
  const { endpoints } = options;
  const [endpoint] = endpoints;
  if (endpoint === undefined || endpoints.length > 1) {
    const list = `[${endpoints.join(" ")}]`;
    throw failure(`snapshot must be requested to one selected node, not multiple ${list}`);
  }
  const { values, terminal } = call;
  const signals = catchStopSignals();
  const mayBeStale = call.program.isExact === true || values.bool("allow-stale");
  const limits: CallOptions = {
    ...(mayBeStale ? {} : { metadata: { [CURRENT_SNAPSHOT]: "true" } }),
    signal: signals.signal,
    ...(values.changed(TIMEOUT_FLAG) ? { deadlineMs: commandDeadline(values) } : {}),
  };
  const isWatched = isPersonHelped(call.program, terminal);
  const log = call.program.isExact ? terminal : undefined;
  const progress = isWatched ? new ByteProgress(terminal) : undefined;
  try {
    // Errors in the client's own settings keep their exit code.
    const version = await withClient(options, (client) =>
      save({ client, limits, log, progress, path, endpoint }).catch((error: unknown) => {
        throw error instanceof RpcError ? failure(error.message, error) : error;
      }),
    );
    progress?.finish();
    terminal.out(`Snapshot saved at ${path}\n`);
    if (!isOne) terminal.out(`It was taken from ${endpoint}\n`);
    if (version !== "") terminal.out(`Server version ${version}\n`);
    return ExitCode.success;
  } finally {
    progress?.finish();
    signals.release();
  }
}

interface Saving {
  readonly client: Client;
  readonly limits: CallOptions;
  readonly log: Terminal | undefined;
  readonly progress: ByteProgress | undefined;
  readonly path: string;
  readonly endpoint: string;
}

/** The server's version, empty if it does not report one. */
async function save(saving: Saving): Promise<string> {
  const { log, path, endpoint } = saving;
  const start = process.hrtime.bigint();
  const part = PartFile.create(path);
  try {
    info(log, `${CALLER}:83`, "created temporary db file", [["path", part.path]]);
    const version = await fetchInto(part, saving);
    part.finish();
    info(log, `${CALLER}:111`, "fetched snapshot", [
      ["endpoint", endpoint],
      ["size", siBytes(part.sizeBytes)],
      ["took", formatGoDuration(process.hrtime.bigint() - start)],
      ["etcd-version", version],
    ]);
    part.place();
    info(log, `${CALLER}:121`, "saved", [["path", path]]);
    return version;
  } finally {
    part.discard();
  }
}

async function fetchInto(part: PartFile, saving: Saving): Promise<string> {
  const { client, limits, log, progress, endpoint } = saving;
  let isOpen = false;
  let version: string | undefined;
  const taker: SnapshotTaker = {
    onConnected: () => {
      isOpen = true;
      clientInfo(log, 236, "opened snapshot stream; downloading");
    },
    onPiece: (piece) => {
      if (version === undefined) {
        info(log, `${CALLER}:96`, "fetching snapshot", [["endpoint", endpoint]]);
        ({ version } = piece);
      }
      part.append(piece.blob);
      progress?.update(part.sizeBytes, part.sizeBytes + piece.remainingBytes);
    },
  };
  try {
    await snapshotStream(client, limits, taker);
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    (isOpen ? broken : notOpened)(log, error);
    if (!isOpen) throw error;
    // As in etcdctl, the first answer's error keeps its code.
    const { code, details, message } = error;
    const isFirst = version === undefined;
    throw failure(
      isFirst ? statusText(code, details) : `could not write snapshot: ${message}`,
      error,
    );
  }
  clientInfo(log, 302, "completed snapshot read; closing");
  return version ?? "";
}

function notOpened(log: Terminal | undefined, error: RpcError): void {
  const fields: LogFields = [
    ["logger", "client"],
    ["caller", "v3@v3.7.5/retry_interceptor.go:134"],
    ["msg", "streamer failed to create ClientStream"],
    ["error", statusText(error.code, error.details)],
  ];
  log?.error(logLine("error", fields));
}

function broken(log: Terminal | undefined, error: RpcError): void {
  const fields: LogFields = [
    ["logger", "client"],
    ["caller", `${CLIENT_CALLER}:304`],
    ["msg", "failed to receive from snapshot stream; closing"],
    ["error", statusText(error.code, error.details)],
  ];
  log?.error(logLine("warn", fields));
}

function info(log: Terminal | undefined, caller: string, message: string, fields: LogFields): void {
  log?.error(logLine("info", [["caller", caller], ["msg", message], ...fields]));
}

function clientInfo(log: Terminal | undefined, line: number, message: string): void {
  const caller = `${CLIENT_CALLER}:${line}`;
  const fields: LogFields = [
    ["logger", "client"],
    ["caller", caller],
    ["msg", message],
  ];
  log?.error(logLine("info", fields));
}
