// SPDX-License-Identifier: Apache-2.0

import { existsSync } from "node:fs";
import { join } from "node:path";
import { distributionCommand, peerCommands } from "../support/harness/server-command.ts";

/** The first and a recent release of 3.5 and of 3.6, and one of 3.7. */
const RELEASES = 5;
const TOOLS = ["etcdctl", "etcdutl", "etcd-dump-db"];

/** For Vitest's `globalSetup`: these tests prove nothing without the programs that they compare with. */
export function setup(): void {
  const hasTools = TOOLS.every((name) => existsSync(join(import.meta.dirname, "bin", name)));
  if (peerCommands().length < RELEASES || !hasTools) {
    throw new Error("etcd 3.5, 3.6 or 3.7 is missing: run npm run interop:build -- --older");
  }
  if (distributionCommand() === undefined) {
    throw new Error("etcd 3.4 is missing: install Debian 12's etcd-server and etcd-client");
  }
}
