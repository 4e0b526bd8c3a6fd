// SPDX-License-Identifier: Apache-2.0
//
// The entry of the bundle for `etcd` and `etcdx server`. The launcher loads it without the dispatcher.

import { runServer } from "./commands/server/run.ts";
import { prepareProcess } from "./platform/prepare-process.ts";

/** @param saveCode saves the compiled code of this bundle */
export function runMember(
  programName: string,
  flags: readonly string[],
  saveCode?: () => void,
): Promise<number> {
  prepareProcess();
  const { env: environment, stdout, stderr } = process;
  return runServer(flags, { environment, stdout, stderr, programName, saveCode });
}
