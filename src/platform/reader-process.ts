// SPDX-License-Identifier: Apache-2.0
//
// The process that reads files and directories for a running member. Its calls are asynchronous,
// so that it notices the exit of the member while one hangs.

import { readdir, readFile } from "node:fs/promises";
import { leadsToDescriptor } from "./descriptor-path.ts";
import { fileVersionsAsync } from "./file-versions.ts";
import { serveParentProcess } from "./worker-process.ts";

const calls = {
  /** Undefined for a descriptor of the parent, which this process cannot read. */
  read: async (path: string): Promise<Buffer | undefined> =>
    (await leadsToDescriptor(path)) ? undefined : readFile(path),
  list: (path: string): Promise<string[]> => readdir(path),
  versions: async (paths: readonly string[]): Promise<string> => {
    const isDescriptor = await Promise.all(paths.map(leadsToDescriptor));
    return fileVersionsAsync(paths.filter((_, at) => !isDescriptor[at]));
  },
};
export type ReaderCalls = typeof calls;

serveParentProcess(() => calls);
