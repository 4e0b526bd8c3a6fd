// SPDX-License-Identifier: Apache-2.0

import { existsSync, readFileSync, statSync } from "node:fs";
import { processCpuMicros } from "../../test/support/harness/process-cpu.ts";
import { anonymousMegabytes } from "../process-memory.ts";

const SAMPLE_MS = 100;
const SECTOR_BYTES = 512;

export interface Costs {
  readonly seconds: number;
  /** Of all processes together. */
  readonly cpuSeconds: number;
  /** Absent if the directory is not on a block device. */
  readonly writtenGigabytes?: number | undefined;
  /** The highest anonymous memory of any one process. */
  readonly memoryMegabytes: number;
}

/**
 * What was written to the directory's device, by anyone. A process's `write_bytes` is useless here: it
 * counts a whole folio of the page cache for each changed page, which can be several times too much.
 */
function deviceBytes(directory: string): number | undefined {
  const { dev } = statSync(directory);
  const [major, minor] = [(dev >>> 8) & 0xfff, (dev & 0xff) | ((dev >>> 20) << 8)];
  const path = `/sys/dev/block/${major}:${minor}/stat`;
  if (!existsSync(path)) return undefined;
  return Number(readFileSync(path, "latin1").trim().split(/\s+/)[6]) * SECTOR_BYTES;
}

/** The costs of some work, during which processes may start and exit. */
export async function costsOf(
  directory: string,
  pids: () => readonly number[],
  work: () => Promise<unknown>,
): Promise<Costs> {
  const usedMicros = new Map(pids().map((pid) => [pid, processCpuMicros(pid)]));
  let [cpuMicros, memoryMegabytes] = [0, 0];
  const sample = (): void => {
    for (const pid of pids()) {
      try {
        const micros = processCpuMicros(pid);
        cpuMicros += micros - (usedMicros.get(pid) ?? 0);
        usedMicros.set(pid, micros);
        memoryMegabytes = Math.max(memoryMegabytes, anonymousMegabytes(pid));
      } catch {
        // The process has exited.
      }
    }
  };
  const [startMs, startBytes] = [performance.now(), deviceBytes(directory)];
  const timer = setInterval(sample, SAMPLE_MS);
  await work().finally(() => clearInterval(timer));
  sample();
  const bytes = deviceBytes(directory);
  return {
    seconds: (performance.now() - startMs) / 1000,
    cpuSeconds: cpuMicros / 1e6,
    writtenGigabytes: bytes === undefined ? undefined : (bytes - (startBytes ?? 0)) / 1e9,
    memoryMegabytes,
  };
}
