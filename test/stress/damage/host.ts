// SPDX-License-Identifier: Apache-2.0
//
// `host.js CLOCK-FILE SEGMENT-BYTES flag…` runs a member again and again in one process, which saves most of the CPU
// time of a start. SIGUSR2 stops the member, and SIGHUP starts it after it has stopped or failed.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { flushCompileCache } from "node:module";
import { errorText } from "../../../src/base/error-text.ts";
import { corruptionIn } from "../../../src/core/backend/index.ts";
import { systemClock } from "../../../src/platform/system-clock.ts";
import { startEtcd, systemPlatform } from "../../../src/server/assembly/index.ts";
import { loadServerConfig } from "../../../src/server/config/index.ts";
import { openServerLog } from "../../../src/server/telemetry/index.ts";

const [clockFile = "", segmentBytes, ...flags] = process.argv.slice(2);
const loaded = loadServerConfig(flags, {}, readFileSync);
if (loaded.kind !== "run") throw new Error(loaded.stderr);
const { stdout, stderr } = process;
const streams = { stdout, stderr, identifier: "etcdx", dataDir: undefined };
const { logger } = await openServerLog(loaded.config.logging, streams, systemClock);
const report = (error: unknown): undefined => void stderr.write(`${errorText(error)}\n`);
const platform = { ...systemPlatform(loaded.config), wal: { segmentBytes: Number(segmentBytes) } };
const now = Date.now;
// The shipped program also ends by the signal while it starts, or waits to rejoin.
const exit = (): void => void process.kill(process.pid, "SIGTERM");
let stop = exit;
process.on("SIGUSR2", () => stop());
let hasFailed = false;
// The shipped program exits. The process is reused only if the corruption has stopped the member.
process.on("uncaughtException", (error) => {
  if (corruptionIn(error) === undefined) throw error;
  setImmediate(() => {
    if (hasFailed) return;
    report(error);
    process.exit(1);
  });
});
// A listener for a signal does not keep a process alive.
setInterval(() => {}, 60_000);

for (;;) {
  hasFailed = false;
  const aheadMs = Number(readFileSync(clockFile, "utf8"));
  Date.now = () => now() + aheadMs;
  const server = await startEtcd(loaded.config, logger, platform).catch(report);
  const stopped = new Promise<void>((resolve) => {
    stop = resolve;
  });
  if (server !== undefined)
    await Promise.race([server.failed.then(() => (hasFailed = true)), stopped]);
  // A corrupt store fails to commit, but everything is closed.
  await server?.stop().catch(report);
  stop = exit;
  flushCompileCache();
  const started = once(process, "SIGHUP");
  stderr.write("the run has ended\n");
  await started;
}
