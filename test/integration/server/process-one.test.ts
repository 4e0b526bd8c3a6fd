// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// A container's program is process 1, and the kernel does not end that by signals without a
// handler.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { expect, test } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";

const program = join(import.meta.dirname, "../../../bin/etcdx");
const ownPids = ["--user", "--map-root-user", "--pid", "--fork", "--kill-child"];
const mayUnshare = spawnSync("unshare", [...ownPids, "true"]).status === 0;

test.runIf(orLeftOut(mayUnshare, "the system has no user namespaces for unshare"))(
  "process 1 ends by a signal, whatever it is doing",
  async () => {
    const silent = createServer((socket) => void socket.on("error", () => {})).listen(
      0,
      "127.0.0.1",
    );
    await once(silent, "listening");
    const { port } = silent.address() as AddressInfo;
    const words = ["ctl", "get", "a", `--endpoints=127.0.0.1:${port}`, "--command-timeout=10m"];
    const outer = spawn("unshare", [...ownPids, process.execPath, program, ...words]);
    try {
      await once(silent, "connection");
      const children = readFileSync(`/proc/${outer.pid}/task/${outer.pid}/children`, "utf8");
      process.kill(Number(children), "SIGTERM");
      expect(await once(outer, "exit")).toEqual([143, null]);
    } finally {
      outer.kill("SIGKILL");
      silent.close();
    }
  },
);
