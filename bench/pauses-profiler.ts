// SPDX-License-Identifier: Apache-2.0
// Loaded into a member by pauses.ts. One SIGUSR2 starts a CPU profile of the main thread, and the next
// one writes it into the directory of the query.

import { renameSync, writeFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { join } from "node:path";
import { isMainThread } from "node:worker_threads";

const directory = new URL(import.meta.url).searchParams.get("directory") ?? "";

async function start(): Promise<void> {
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.start");
  process.once("SIGUSR2", async () => {
    const { profile } = await session.post("Profiler.stop");
    const path = join(directory, `${process.pid}.cpuprofile`);
    writeFileSync(`${path}.tmp`, JSON.stringify(profile));
    renameSync(`${path}.tmp`, path);
  });
}

if (isMainThread) process.once("SIGUSR2", start);
