// SPDX-License-Identifier: Apache-2.0
//
// The shell scripts that start the containers' programs, with scripts in place of `etcdx` and `sleep`.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { DEPLOY, hasHelm, type Manifest, render } from "./helm.ts";

function start({ command }: Manifest, programs: Record<string, string>) {
  const bin = tempDir();
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  const env = { PATH: `${bin}:${process.env["PATH"]}` };
  const child = spawn(command[0], command.slice(1), { env, stdio: ["ignore", "pipe", "ignore"] });
  onTestFinished(() => void child.kill());
  return { child, code: once(child, "exit").then(([code]) => code) };
}

const podOf = (workload: Manifest): Manifest => workload.spec.template.spec;
const scriptOf = ({ command }: Manifest): string[] => command.slice(0, command.indexOf("etcdx"));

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
    const [controller] = podOf((await render(values))("Deployment")[0]).containers;
    const etcdx = `for last; do :; done; if [ $last = --help ]; then ${help}; else echo $last; fi`;
    expect((await text(start(controller, { etcdx }).child.stdout)).split(/[=\n]/)[0]).toBe(flag);
  });

  test.each([
    ["stops on SIGTERM", 0, "trap - TERM", "exit 1"],
    ["fails on SIGTERM", 3, "trap 'exit 3' TERM", "exit 1"],
    ["ignores SIGTERM", 137, "trap '' TERM", "test $1 = 30"],
  ])("of a server that %s exits with %i", async (_, expected, trap, sleep) => {
    const [server] = podOf((await render({}))("StatefulSet")[0]).containers;
    // The shell has set its trap once it sleeps.
    const etcdx = `${trap}; until grep -q '^State:.S' /proc/$PPID/status; do :; done
      echo started; while kill -0 $PPID; do :; done`;
    const { child, code } = start(server, { etcdx, sleep });
    await once(child.stdout, "data");
    child.kill("SIGTERM");
    expect(await code).toBe(expected);
  });

  test("of a server passes SIGHUP on", async () => {
    const [server] = podOf((await render({}))("StatefulSet")[0]).containers;
    // A shell cannot catch a signal that was ignored at its start.
    const script = `process.on("SIGHUP", () => process.exit(5)); console.log(); setTimeout(() => {}, 60000)`;
    const etcdx = `until grep -q '^State:.S' /proc/$PPID/status; do :; done
      exec "${process.execPath}" -e '${script}'`;
    const { child, code } = start(server, { etcdx });
    await once(child.stdout, "data");
    child.kill("SIGHUP");
    expect(await code).toBe(5);
  });

  test("of the init container fails if SIGTERM ends its program", async () => {
    const [prepare] = podOf((await render({}))("StatefulSet")[0]).initContainers;
    expect(await start(prepare, { etcdx: "kill $$" }).code).toBe(143);
  });

  test("of the init container and of the plain manifest has the same script", async () => {
    const { containers, initContainers } = podOf((await render({}))("StatefulSet")[0]);
    const plain = parseAllDocuments(readFileSync(join(DEPLOY, "kubernetes.yaml"), "utf8"))
      .map((document) => document.toJS())
      .find(({ kind }) => kind === "StatefulSet");
    for (const container of [initContainers[0], podOf(plain).containers[0]]) {
      expect(scriptOf(container)).toEqual(scriptOf(containers[0]));
    }
  });
});
