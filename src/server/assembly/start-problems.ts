// SPDX-License-Identifier: Apache-2.0

import { existsSync, statSync } from "node:fs";
import { dirname, sep } from "node:path";
import { silentLogger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { createHostLookup } from "../../platform/host-lookup.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { accessible, accessibleDirectory, checkWritable } from "../../platform/writable.ts";
import { JwtTokenProvider } from "../auth/index.ts";
import { checkKind, type DataPaths, dataPaths } from "../bootstrap/index.ts";
import { connectionLimit } from "../clients/index.ts";
import type { MemberUrl, ServerConfig, TlsConfig } from "../config/index.ts";
import { listen } from "../net/index.ts";
import { checkedInitialCluster } from "../peers/index.ts";
import { JOURNAL, JOURNAL_SOCKET } from "../telemetry/index.ts";
import { RenewedIdentity } from "../tls/index.ts";

/**
 * What a start with this configuration would fail at on this machine, as far as that can be seen
 * without one: nothing is written, and no port is taken, since the member may be running.
 */
export async function startProblems(config: ServerConfig): Promise<string[]> {
  const paths = dataPaths(config.dataDir, config.walDir);
  const checks: (() => unknown)[] = [
    () => connectionLimit(silentLogger),
    () => checkKind(new NodeDisk(), paths, silentLogger),
    () => checkWritable(paths.data, "--data-dir"),
    () => checkWritable(paths.wal, "--wal-dir"),
    ...config.logging.outputs.map((output) => () => checkLogOutput(output)),
    () => config.audit && checkAuditLog(config.audit.path, paths),
    ...certificateChecks(config),
    () => checkTokenKeys(config),
    ...addressesOf(config).map((url) => () => checkAddress(url)),
  ];
  // A member with a log knows its cluster from there.
  const isNew = !existsSync(paths.wal) && config.discovery === undefined;
  if (isNew) {
    checks.push(() => checkedInitialCluster(config, createHostLookup({ repeatsMax: 0 })));
  }
  const problems: string[] = [];
  for (const check of checks) {
    try {
      await check();
    } catch (error) {
      problems.push(errorText(error));
    }
  }
  return [...new Set(problems)];
}

function checkLogOutput(output: string): void {
  if (output === JOURNAL && !existsSync(JOURNAL_SOCKET)) {
    throw new Error(`can't find journal: there is no ${JOURNAL_SOCKET}`);
  }
  const isFile = ![JOURNAL, "stderr", "stdout", "/dev/null"].includes(output);
  if (!isFile) return;
  if (existsSync(output)) accessible(output, "--log-outputs");
  else accessibleDirectory(dirname(output), "--log-outputs");
}

function checkAuditLog(path: string, { member, wal }: DataPaths): void {
  const found = statSync(path, { throwIfNoEntry: false });
  // The process that writes the log has no standard streams.
  if (found?.isFile() === false || /^\/dev\/(?:std|fd\/)|^\/proc\/self\//.test(path))
    throw new Error(`cannot open --audit-log ${path}: it is not a regular file`);
  if (found !== undefined) return accessible(path, "--audit-log");
  const directory = dirname(path);
  const isCreatedAtStart = [member, wal].some((each) => (each + sep).startsWith(directory + sep));
  (isCreatedAtStart ? checkWritable : accessibleDirectory)(directory, "--audit-log");
}

function checkTokenKeys({ authToken }: ServerConfig): void {
  if (authToken.kind === "jwt") new JwtTokenProvider(authToken, systemClock, silentLogger);
}

function certificateChecks({ clientTls, peerTls }: ServerConfig): (() => unknown)[] {
  const isNamed = ({ certFile, trustedCaFile, crlFile }: TlsConfig): boolean =>
    [certFile, trustedCaFile, crlFile].some((file) => file !== "");
  return [clientTls, peerTls]
    .filter(isNamed)
    .map((tls) => () => new RenewedIdentity(tls, silentLogger));
}

function addressesOf(config: ServerConfig): MemberUrl[] {
  return [
    ...config.listenPeerUrls,
    ...config.listenClientUrls,
    ...config.listenClientHttpUrls,
    ...config.listenMetricsUrls,
  ];
}

/** Whether the address is one of this machine; on any port that is free. */
async function checkAddress({ text, hostname, port, socketPath }: MemberUrl): Promise<void> {
  if (socketPath !== undefined) return checkWritable(dirname(socketPath), text);
  const host = hostname.includes(":") ? `[${hostname}]` : hostname;
  try {
    const listener = await listen({
      url: `http://${host}:0`,
      onSocket: (socket) => socket.destroy(),
    });
    await listener.close();
  } catch (error) {
    throw new Error(errorText(error).replace(/^(cannot listen on )\S+:0:/, `$1${text}:`), {
      cause: error,
    });
  }
  if (port > 65_535) throw new Error(`cannot listen on ${text}: invalid port`);
}
