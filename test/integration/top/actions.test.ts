// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, onTestFinished, test, vi } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { furtherScreens } from "../../../src/top/run.ts";
import { Top } from "../../../src/top/top.ts";
import { FakeCluster, HISTORY } from "./fake-cluster.ts";
import { idOf, wellCluster } from "./sample-cluster.ts";
import { TerminalScreen } from "./terminal-screen.ts";

function start(allowsChanges: boolean) {
  const cluster = new FakeCluster({ greeting: "hello" });
  const top = new Top({
    state: wellCluster(),
    round: () => Promise.resolve(),
    screens: (changed) => furtherScreens(cluster.access(changed), HISTORY),
    allowsChanges,
    // Only `call` is used.
    clientOf: () => ({ call: cluster.call }) as unknown as Client,
  });
  const screen = new TerminalScreen(top, { columns: 80, rows: 24 });
  onTestFinished(() => screen.close());
  const play = screen.play.bind(screen);
  return { cluster, play };
}

const greeting = Buffer.from("greeting");

test("a key is deleted when the answer is yes", async () => {
  const { cluster, play } = start(true);
  await play("2", "> greeting");
  await play("d", "Delete greeting?");
  await play("n", "q quit");
  // A question cannot be answered before it is on the screen.
  await play("dy", "Delete greeting?");
  expect(cluster.changes).toEqual([]);
  await play("y", "deleted greeting");
  expect(cluster.changes).toEqual([{ key: greeting }]);
});

test("a key opens in the editor with its value, and keeps its lease", async () => {
  vi.stubEnv("VISUAL", "sed -i s/hello/bye/");
  const { cluster, play } = start(true);
  await play("2", "> greeting");
  await play("e", "updated greeting");
  const requestPut = { key: greeting, value: Buffer.from("bye"), ignoreLease: true };
  expect(cluster.changes).toMatchObject([
    { compare: [{ modRevision: 2 }], success: [{ requestPut }] },
  ]);
  vi.stubEnv("VISUAL", "true");
  await play("e", "no changes");
  vi.unstubAllEnvs();
});

test("the leadership moves to another member", async () => {
  const { cluster, play } = start(true);
  await play("j", "> n2");
  await play("jm", "Transfer leadership from n2 to n3?");
  await play("y", "n3 is the leader");
  expect(cluster.changes).toEqual([{ targetID: idOf(3) }]);
});

test("nothing changes where that was not allowed", async () => {
  const { cluster, play } = start(false);
  await play("2", "> greeting");
  await play("d", "start top with --allow-changes");
  await play("yey?", "KEYS");
  expect(cluster.changes).toEqual([]);
});
