// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, onTestFinished, test } from "vitest";
import { furtherScreens } from "../../../src/top/run.ts";
import { MOUSE_OFF, MOUSE_ON } from "../../../src/top/terminal/mouse.ts";
import { Top } from "../../../src/top/top.ts";
import { FakeCluster, HISTORY } from "./fake-cluster.ts";
import { wellCluster } from "./sample-cluster.ts";
import { TerminalScreen } from "./terminal-screen.ts";

function start(allowsChanges = false) {
  const cluster = new FakeCluster({ greeting: "hello", other: "world" });
  const screens = (changed: () => void) => furtherScreens(cluster.access(changed), HISTORY);
  const round = () => Promise.resolve();
  const top = new Top({ state: wellCluster(), round, screens, allowsChanges });
  const screen = new TerminalScreen(top, { columns: 80, rows: 24 });
  onTestFinished(() => screen.close());
  const seen = (awaited: string): Promise<string> => screen.play("", awaited);
  return { cluster, screen, seen };
}

test("every command is found by what it does, and runs", async () => {
  const { screen, seen } = start();
  await seen("HEALTHY");
  screen.type(":");
  expect(await seen("COMMANDS")).toContain("> Enter   details");
  screen.type("show lea");
  expect(await seen("> 3       show Leases")).not.toContain("show Keys");
  screen.type("\r");
  await seen("LEASES");
  screen.type(":nothing like it");
  await seen("none does that");
  screen.type("\x1b");
  await seen("LEASES");
  screen.type(":quit\r");
  await screen.ended();
});

test("a banner omits its label if the text would not fit beside it", () => {
  const text = ". /home/alice/projects/etcdx-tutorial/try/env";
  const label = "To use this cluster in another shell:";
  const top = new Top({
    state: wellCluster(),
    round: () => Promise.resolve(),
    screens: (changed) => furtherScreens(new FakeCluster({}).access(changed), HISTORY),
    banner: { label, text, command: () => ["L", "load", () => {}] },
  });
  const shown = (columns: number): string => JSON.stringify(top.rows({ columns, rows: 24 }));
  expect(shown(100)).toContain(`${label}  ${text}`);
  expect(shown(80)).toContain(`" ${text}`);
});

test("a command that changes the cluster is offered where that is allowed, and asks", async () => {
  const { cluster, screen, seen } = start(true);
  screen.type("2");
  await seen("> greeting");
  screen.type(":dele\r");
  await seen("Delete greeting?");
  await screen.click("any other key: no");
  await seen("q quit");
  expect(cluster.changes).toEqual([]);
  screen.type("d");
  await seen("Delete greeting?");
  await screen.click("y: yes");
  await seen("deleted greeting");
  expect(cluster.changes).toHaveLength(1);
});

test("a click presses a key or chooses a row, a further one opens it, and the wheel moves", async () => {
  const { screen, seen } = start();
  await seen("HEALTHY");
  await screen.click("n3 ");
  await seen(" > n3");
  await screen.click("n3 ");
  await seen("MEMBER n3");
  await screen.click("Esc back");
  await seen(" > n3");
  screen.type("\x1b[<64;1;1M");
  await seen(" > n1");
  await screen.click("5 Users");
  await seen("USERS AND ROLES");
  await screen.click("q quit");
  await screen.ended();
  expect(screen.raw.indexOf(MOUSE_ON)).toBeGreaterThan(-1);
  expect(screen.raw.lastIndexOf(MOUSE_OFF)).toBeGreaterThan(screen.raw.lastIndexOf(MOUSE_ON));
});
