// SPDX-License-Identifier: Apache-2.0
//
// Upstream etcd is started on a directory of ours without an export, as `kubeadm upgrade` may do.

import { expect, onTestFinished, test } from "vitest";
import {
  etcdxCommand,
  genuineCommand,
  olderCommands,
  type ServerCommand,
} from "../support/harness/server-command.ts";
import { ServerProcess } from "../support/harness/server-process.ts";
import { tempDir } from "../support/harness/temp-dir.ts";
import { fill, put, visibleState } from "./visible-state.ts";

const programs = [genuineCommand(), ...olderCommands()].filter((each) => each !== undefined);
const cases = programs.flatMap((program) =>
  [[], ["--snapshot-count=50"]].map((args) => ({ program, args })),
);

test.for(cases)("$program.name ($args) serves all data or none", async ({ program, args }) => {
  const dataDir = tempDir();
  const first = await ServerProcess.start(etcdxCommand(), { dataDir, args });
  const start = async (command: ServerCommand) => {
    const server = await ServerProcess.start(command, { dataDir, ports: first.ports });
    onTestFinished(() => server.dispose());
    return server;
  };
  const revision = await fill(first);
  let expected = await visibleState(first, revision);
  await first.kill("SIGTERM");

  // The kubelet restarts it, and then it finds the database that its first start has left.
  for (const key of ["first", "second"]) {
    const upstream = await start(program).catch(() => undefined);
    if (upstream === undefined) continue;
    expect(await visibleState(upstream, revision)).toEqual(expected);
    await put(upstream, key);
    expected = await visibleState(upstream, revision);
    await upstream.kill("SIGTERM");
  }
  expect(await visibleState(await start(etcdxCommand()), revision)).toEqual(expected);
});
