// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { Client } from "../../../src/client/index.ts";
import { ClusterState, Poll } from "../../../src/doctor/facts/index.ts";
import { deployment } from "../../../src/kubernetes/testing/sample-objects.ts";
import { furtherScreens } from "../../../src/top/run.ts";
import { Top } from "../../../src/top/top.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { HISTORY } from "./fake-cluster.ts";
import { TerminalScreen } from "./terminal-screen.ts";

test("a watch shows each change, and makes the cluster write nothing", async () => {
  const command = etcdxCommand();
  const server = await ServerProcess.start(command);
  onTestFinished(() => server.dispose());
  const options = { endpoints: [`127.0.0.1:${server.ports.client}`] };
  const client = new Client(options);
  onTestFinished(() => client.close());

  const state = new ClusterState(Date.now());
  const poll = new Poll(state, options, { metricsEndpoints: [], hashLimits: undefined });
  onTestFinished(() => poll.close());
  const access = {
    call: poll.call,
    members: () => poll.members(),
    connect: () => poll.connect(),
    username: undefined,
  };
  const screens = (changed: () => void) => furtherScreens({ ...access, changed }, HISTORY);
  const top = new Top({ state, round: () => poll.round(), screens });
  const screen = new TerminalScreen(top, { columns: 80, rows: 24 });
  onTestFinished(() => screen.close());

  expect(await screen.seen("HEALTHY")).toContain("HEALTHY");
  const index = state.members[0]?.status?.raftIndex;
  screen.type("4");
  expect(await screen.seen("WATCH all keys")).toContain("WATCH all keys");
  screen.type("1234");
  await poll.round({ isPatient: true });
  expect(state.members[0]?.status?.raftIndex).toBe(index);

  // The watch starts when the server has received it, which the screen does not show.
  const key = Buffer.from("a\x1b[2J");
  let text = "";
  while (!text.includes("\\x1b[2J")) {
    await client.call(KVService.put, { key, value: Buffer.from("one") });
    text = await screen.seen("\\x1b[2J", 10);
  }
  await client.call(KVService.deleteRange, { key });
  expect(await screen.seen("delete")).toMatch(/ {2}(?:new|put) +a\\x1b\[2J {2}one\n.* delete +a/s);
  const value = deployment({ uid: "u", generation: 1, fields: { image: 1 } });
  await client.call(KVService.put, { key: Buffer.from("web"), value });
  expect(await screen.seen("web  ")).toContain(`web  Deployment, ${value.length} B`);
});
