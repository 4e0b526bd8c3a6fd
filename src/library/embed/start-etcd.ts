// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { type Logger, silentLogger } from "../../base/contracts/logger.ts";
import { detectDefaultHost } from "../../platform/default-host.ts";
import { systemClock } from "../../platform/system-clock.ts";
import {
  type RunningEtcd as RunningMember,
  startEtcd as startMember,
} from "../../server/assembly/index.ts";
import { type LoadedExit, loadServerConfig } from "../../server/config/index.ts";
import { openServerLog } from "../../server/telemetry/index.ts";
import { TemporaryFolder } from "./temporary-folder.ts";

/** A running member. */
export interface RunningEtcd extends AsyncDisposable {
  /** The client URLs, with the real ports. */
  readonly clientUrls: readonly string[];
  /** The peer URLs, with the real ports. */
  readonly peerUrls: readonly string[];
  /** Shuts down gracefully and frees the ports. */
  stop(): Promise<void>;
  /** Resolves with the error if the member cannot continue; it has stopped serving by then. */
  readonly failed: Promise<Error>;
  /** Resolves when the member has stopped after its removal from the cluster. */
  readonly removed: Promise<void>;
}

/** Options of an embedded server. */
export interface EmbedOptions {
  /** Server flags in addition to the test defaults, such as `--quota-backend-bytes=1048576`. */
  readonly flags?: readonly string[];
  /** Receives the server log; by default it goes where the flags say, or to standard error. */
  readonly logger?: Logger;
}

/** The test defaults: free ports. */
const TEMPORARY_FLAGS: readonly string[] = [
  "--listen-client-urls=http://127.0.0.1:0",
  "--advertise-client-urls=http://127.0.0.1:0",
  "--listen-peer-urls=http://127.0.0.1:0",
];

/**
 * Starts a test server in this process: free ports of 127.0.0.1, no log, and a temporary directory
 * that is removed when it stops. Resolves when it serves clients.
 * @throws {Error} with the cause if a flag is rejected or the server cannot start
 */
export function startEtcd(options?: EmbedOptions): Promise<RunningEtcd>;
/**
 * Starts a member with exactly these flags of `etcdx server`, and without the test defaults.
 * `ETCD_` environment variables are ignored.
 */
export function startEtcd(
  flags: readonly string[] | undefined,
  options?: EmbedOptions,
): Promise<RunningEtcd>;
export async function startEtcd(
  first?: readonly string[] | EmbedOptions,
  second?: EmbedOptions,
): Promise<RunningEtcd> {
  const flags = isList(first) ? first : undefined;
  const isSecond = first === undefined || isList(first);
  if (!isSecond && second !== undefined) throw new TypeError("the flags must be an array");
  const options = (isSecond ? second : first) ?? {};
  checkOptions(options);
  const { flags: extra = [] } = options;
  if (flags !== undefined) return disposable(await startWith([...flags, ...extra], options));
  const folder = new TemporaryFolder();
  try {
    const dataDir = `--data-dir=${folder.path}`;
    const quiet = { logger: silentLogger, ...options };
    // Only data that is deleted afterwards can do without syncs.
    const isKept = extra.some((word) => /^--?data-dir(=|$)/.test(word));
    const storage = isKept ? [] : [dataDir, "--unsafe-no-fsync"];
    const member = await startWith([...storage, ...TEMPORARY_FLAGS, ...extra], quiet);
    return disposable(member, () => folder.remove());
  } catch (error) {
    folder.remove();
    throw error;
  }
}

function isList(value: unknown): value is readonly string[] {
  return Array.isArray(value);
}

/** @throws {TypeError} for an option that would be ignored */
export function checkOptions(options: EmbedOptions): void {
  if (typeof options !== "object" || isList(options)) {
    throw new TypeError("the options must be an object; flags are an array of strings");
  }
  const unknown = Object.keys(options).find((name) => name !== "flags" && name !== "logger");
  if (unknown !== undefined) {
    throw new TypeError(`unknown option \`${unknown}\`; expected flags, logger`);
  }
  if (!isList(options.flags ?? [])) throw new TypeError("`flags` must be an array of strings");
}

type Started = Pick<RunningMember, "clientUrls" | "peerUrls" | "failed" | "removed" | "stop">;

/** The member, to be stopped at the end of a block with `await using`. */
function disposable(member: Started, stopped = (): void => {}): RunningEtcd {
  const { clientUrls, peerUrls, failed, removed } = member;
  let stopping: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    stopping ??= member.stop().finally(stopped);
    return stopping;
  };
  return { clientUrls, peerUrls, failed, removed, stop, [Symbol.asyncDispose]: stop };
}

async function startWith(flags: readonly string[], options: EmbedOptions): Promise<Started> {
  const loaded = loadServerConfig(flags, {}, readFileSync, {
    programName: "etcdx",
    commandLine: ["etcdx", ...flags],
    detectHost: detectDefaultHost,
  });
  if (loaded.kind === "exit") throw new Error(refusal(loaded));
  const { config, warnings } = loaded;
  const streams = { stdout: process.stdout, stderr: process.stderr, dataDir: config.dataDir };
  const { logger, close } = options.logger
    ? { logger: options.logger, close: () => {} }
    : await openServerLog(config.logging, streams, systemClock);
  for (const { level, caller, message, fields } of warnings) {
    logger.log(level, caller, message, fields);
  }
  try {
    const member = await startMember(config, logger);
    const { clientUrls, peerUrls, failed, removed } = member;
    return { clientUrls, peerUrls, failed, removed, stop: () => member.stop().finally(close) };
  } catch (error) {
    close();
    throw error;
  }
}

/** The first line on standard error, or the cause that would be the log's last line. */
function refusal({ stdout, stderr, warnings }: LoadedExit): string {
  const cause = warnings.at(-1)?.fields["error"];
  if (cause !== undefined) return String(cause);
  const [line = ""] = stderr.split("\n");
  return stdout === "" ? line : "flags that only print something start no member";
}
