// SPDX-License-Identifier: Apache-2.0
// What the benchmark needs of Linux beyond processes. All of it needs root.

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const CGROUPS = "/sys/fs/cgroup";
const V2_FILES = { cpu: "cpu.max", blkio: "io.max" };

/** Runs a short program, and returns its output. */
export function run(program: string, ...args: string[]): string {
  return execFileSync(program, args, { encoding: "utf8", stdio: "pipe" }).trim();
}

export interface Cgroup {
  readonly isV1: boolean;
  read(file: string): string;
  write(file: string, value: string | number): void;
}

/** Throws if this machine does not allow it. Its processes must exit before `cleanup` removes it. */
export function createCgroup(
  controller: keyof typeof V2_FILES,
  name: string,
  cleanup: AsyncDisposableStack,
): Cgroup {
  const isV1 = existsSync(join(CGROUPS, controller));
  const path = join(CGROUPS, isV1 ? controller : "", name);
  mkdirSync(path);
  cleanup.defer(() => rmdirSync(path));
  if (!isV1 && !existsSync(join(path, V2_FILES[controller]))) {
    throw new Error(`cgroups have no ${V2_FILES[controller]}`);
  }
  return {
    isV1,
    read: (file) => readFileSync(join(path, file), "latin1"),
    write: (file, value) => writeFileSync(join(path, file), `${value}`),
  };
}
