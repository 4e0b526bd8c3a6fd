// SPDX-License-Identifier: Apache-2.0
// @module-tag store
//
// Upstream etcd is started on a directory of ours without an export, as `kubeadm upgrade` may do.

import { expect, onTestFinished, test } from "vitest";
import {
  etcdxCommand,
  genuineCommand,
  olderCommands,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { fill, put, visibleState } from "../visible-state.ts";

const genuine = genuineCommand();
const programs = [genuine, ...olderCommands()].filter((each) => each !== undefined);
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
  for (const signal of ["SIGTERM", "SIGKILL"] as const) {
    // After a Raft snapshot, etcd needs the database, even if the WAL still has all entries.
    if (args.length > 0 || program !== genuine) {
      const cause = args.length > 0 ? "failed to find database snapshot file" : "invalid downgrade";
      await expect(start(program)).rejects.toThrow(cause);
      continue;
    }
    const upstream = await start(program);
    expect(await visibleState(upstream, revision)).toEqual(expected);
    await put(upstream, signal);
    expected = await visibleState(upstream, revision);
    await upstream.kill(signal);
  }
  expect(await visibleState(await start(etcdxCommand()), revision)).toEqual(expected);
});
