// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, onTestFinished, test } from "vitest";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { runCtl, runOwn } from "../commands/run-ctl.ts";

test("without a terminal the state is told once, and the exit code says whether it is well", async () => {
  const command = etcdxCommand();
  const server = await ServerProcess.start(command);
  onTestFinished(() => server.dispose());
  const outcome = await runCtl(["top", `--endpoints=127.0.0.1:${server.ports.client}`]);
  expect(outcome).toMatchObject({ code: 0, stderr: "" });
  const [title = "", head = "", member = "", ...rest] = outcome.stdout.split("\n");
  expect(title).toMatch(/^ HEALTHY {2}1\/1 up, tolerates 0 failures +revision 1$/);
  expect(head).toMatch(/^ {3}MEMBER +ROLE +VERSION +LATENCY /);
  expect(member).toMatch(/^ {3}\S+ +leader +3\./);
  expect(rest).toEqual([""]);

  const yaml = await runCtl(["top", "--once", "-w", "yaml", `--endpoints=${server.endpoint}`]);
  expect(yaml).toMatchObject({ code: 0, stdout: expect.stringMatching(/^status: healthy\n/) });
  const json = await runCtl(["top", "--once", "-w", "json", `--endpoints=${server.endpoint}`]);
  expect(json).toMatchObject({ code: 0, stderr: "" });
  expect(JSON.parse(json.stdout)).toMatchObject({
    ...{ status: "healthy", leader: "m1", revision: 1, alarms: [], lastBackup: null },
    members: [
      {
        ...{ name: "m1", id: expect.stringMatching(/^[0-9a-f]+$/), state: "up", role: "leader" },
        ...{ clientURLs: [server.url], quotaBytes: 2 ** 31, error: null },
      },
    ],
  });
});

test("where nobody answers it is not well", async () => {
  const endpoint = `127.0.0.1:${await freePort()}`;
  const [outcome, { code, stdout }] = await Promise.all([
    runCtl(["top", "--once", `--endpoints=${endpoint}`]),
    runCtl(["top", "-w", "json", `--endpoints=${endpoint}`]),
  ]);
  expect(outcome).toEqual({
    code: 1,
    stdout:
      ` UNKNOWN  nothing is listening on ${endpoint}: start the server, or set --endpoints to its ` +
      "client URL\n",
    stderr: "",
  });
  expect([code, JSON.parse(stdout)]).toMatchObject([
    1,
    { status: "unknown", leader: null, members: [] },
  ]);
});

test("etcdctl has no such command", async () => {
  const program = { ...ctlProgram, isExact: true };
  const { code, stderr } = await runOwn(program, ["top"]);
  expect(code).toBe(1);
  expect(stderr).toMatch(/^Error: unknown command "top" for "etcdctl"/);
  expect((await runOwn(program, ["--help"])).stdout).not.toMatch(/^ +top /m);
  expect((await runCtl(["--help"])).stdout).toMatch(/^ +top /m);
});

test("words that it does not know are refused", async () => {
  const { code, stderr } = await runCtl(["top", "n1"]);
  expect([code, stderr]).toEqual([
    128,
    'Error: top takes no argument, but got "n1"; --endpoints names members\n',
  ]);
});

test("formats that it does not have are refused", async () => {
  const { code, stderr } = await runCtl(["top", "-w", "table"]);
  expect([code, stderr]).toEqual([4, "Error: table not supported as output format\n"]);
});
