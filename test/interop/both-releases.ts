// SPDX-License-Identifier: Apache-2.0
//
// The programs of this checkout and of the last release, for tests of an upgrade and a rollback.

import { join } from "node:path";

const previousDir = process.env["PREVIOUS_RELEASE"];
export const PREVIOUS: string = join(previousDir ?? "", "bin/etcdx");
export const CURRENT: string = join(import.meta.dirname, "../../bin/etcdx");

export const hasPrevious: boolean = previousDir !== undefined;
export const NO_PREVIOUS = "PREVIOUS_RELEASE=DIR names a built checkout of the last release";

/** Each release opens a directory that the other has closed, and one that it has left in a crash. */
export const RUNS = [
  [PREVIOUS, "SIGTERM"],
  [CURRENT, "SIGTERM"],
  [PREVIOUS, "SIGKILL"],
  [CURRENT, "SIGKILL"],
  [PREVIOUS, undefined],
] as const;
