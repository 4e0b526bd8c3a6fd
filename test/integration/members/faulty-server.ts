// SPDX-License-Identifier: Apache-2.0
//
// The server with a failing disk: `faulty-server.ts operation:path-part:after:code flag…`. With the
// operation `stall` the disk finishes no write to these files between one SIGUSR2 and the next.

import type { Disk } from "../../../src/base/contracts/disk.ts";
import { runServer } from "../../../src/commands/server/run.ts";
import { threadCpuTimes } from "../../../src/platform/cpu-times.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { osRandom } from "../../../src/platform/os-random.ts";
import { systemClock } from "../../../src/platform/system-clock.ts";
import { systemTimers } from "../../../src/platform/system-timers.ts";
import { startEtcd } from "../../../src/server/assembly/index.ts";
import { FaultyDisk } from "../../support/harness/faulty-disk.ts";
import { StallingDisk } from "../../support/harness/stalling-disk.ts";

const [fault = "", ...words] = process.argv.slice(2);
const [operation, pathPart = "", after = "0", code = "EIO"] = fault.split(":");

function faultyDisk(): Disk {
  const disk = new NodeDisk();
  if (operation !== "stall") {
    const kind = operation === "write" ? "write" : "datasync";
    return new FaultyDisk(disk, { operation: kind, pathPart, after: Number(after), code });
  }
  const stalling = new StallingDisk(disk, pathPart);
  process.on("SIGUSR2", () => {
    process.stderr.write(stalling.toggle() ? "the disk stands still\n" : "the disk goes on\n");
  });
  return stalling;
}

const disk = faultyDisk();
const outside = {
  disk,
  clock: systemClock,
  timers: systemTimers,
  cpuTimes: threadCpuTimes,
  random: osRandom,
};
const { env: environment, stdout, stderr } = process;
const exit = await runServer(
  words,
  { environment, stdout, stderr, programName: "etcd" },
  { start: (config, logger) => startEtcd(config, logger, outside), signals: process },
);
process.exit(exit);
