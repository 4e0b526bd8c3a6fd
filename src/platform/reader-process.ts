// SPDX-License-Identifier: Apache-2.0
//
// The process that reads files and directories for a running member.

import { readdirSync, readFileSync } from "node:fs";
import { leadsToDescriptor } from "./descriptor-path.ts";
import { fileVersions } from "./file-versions.ts";
import { serveParentProcess } from "./worker-process.ts";

const calls = {
  /** Undefined for a descriptor of the parent, which this process cannot read. */
  read: (path: string): Buffer | undefined =>
    leadsToDescriptor(path) ? undefined : readFileSync(path),
  list: (path: string): string[] => readdirSync(path),
  versions: (paths: readonly string[]): string =>
    fileVersions(paths.filter((path) => !leadsToDescriptor(path))),
};
export type ReaderCalls = typeof calls;

serveParentProcess(() => calls);
