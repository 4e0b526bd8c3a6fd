// SPDX-License-Identifier: Apache-2.0
//
// The shell script that starts the controller, with a script in place of `etcdx`.

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { hasHelm, render } from "./helm.ts";

describe.runIf(orLeftOut(hasHelm(), "helm is missing"))("the command", () => {
  const [WITH, WITHOUT] = ["echo --statefulset --restart-pods", "echo --statefulset"];
  const pinned = { updateStrategy: "OnDelete", image: { tag: "v0.2.0" } };

  test.each([
    [{}, WITH, "--restart-pods"],
    [{}, WITHOUT, "--listen-url"],
    [{}, "exit 1", ""],
    [{ updateStrategy: "OnDelete" }, WITHOUT, "--restart-pods"],
    [pinned, WITHOUT, "--listen-url"],
  ])("of the controller, with %j and the help `%s`, ends with %j", async (values, help, flag) => {
    const [{ command }] = (await render(values))("Deployment")[0].spec.template.spec.containers;
    const bin = tempDir();
    const etcdx = `for last; do :; done; if [ $last = --help ]; then ${help}; else echo $last; fi`;
    writeFileSync(join(bin, "etcdx"), `#!/bin/sh\n${etcdx}\n`, { mode: 0o755 });
    const env = { PATH: `${bin}:${process.env["PATH"]}` };
    const { stdout } = spawnSync(command[0], command.slice(1), { env, encoding: "utf8" });
    expect(stdout.split(/[=\n]/)[0]).toBe(flag);
  });
});
