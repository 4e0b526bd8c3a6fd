// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, onTestFinished, test } from "vitest";
import type { ClusterState } from "../../../src/doctor/facts/index.ts";
import { SIZE_MIN } from "../../../src/top/frame.ts";
import type { Size } from "../../../src/top/row.ts";
import { furtherScreens } from "../../../src/top/run.ts";
import { Top } from "../../../src/top/top.ts";
import { FakeCluster, HISTORY } from "./fake-cluster.ts";
import { degradedCluster, idOf, NOW_MS, START_MS, status, wellCluster } from "./sample-cluster.ts";
import { TerminalScreen } from "./terminal-screen.ts";

const usual: Size = { columns: 80, rows: 24 };

function show(state: ClusterState, size: Size): TerminalScreen {
  const screens = (changed: () => void) =>
    furtherScreens(new FakeCluster({}).access(changed), HISTORY);
  const top = new Top({ state, round: () => Promise.resolve(), screens, now: () => NOW_MS });
  const screen = new TerminalScreen(top, size);
  onTestFinished(() => screen.close());
  return screen;
}

function lostCluster(): ClusterState {
  const state = degradedCluster();
  state.failed(idOf(3), "connection refused", START_MS + 115_000);
  state.answered(idOf(1), status(1, 0), 1, NOW_MS);
  state.settle(START_MS + 116_000);
  return state;
}

test.each([
  ["well", wellCluster],
  ["no-quorum", lostCluster],
])("a cluster that is %s", async (name, make) => {
  const text = await show(make(), SIZE_MIN).text();
  await expect(text).toMatchFileSnapshot(`screens/cluster-${name}-60x16.txt`);
});

test.each([SIZE_MIN, { columns: 80, rows: 22 }, usual])(
  "at %o, the command to copy is shown in full",
  async (size) => {
    const screen = show(degradedCluster(), size);
    await screen.text();
    screen.type("j");
    const text = (await screen.seen(" > n2")).replace(/\s+/g, " ");
    expect(text).toContain("etcdx ctl endpoint status -w table --endpoints=http://10.0.0.2:2379");
    expect(text).toContain("y copy the command");
  },
);

test("the first row answers the question, the last one ends in the way out", async () => {
  const lines = (await show(wellCluster(), usual).text()).trimEnd().split("\n");
  expect(lines[0]).toMatch(/^ HEALTHY {2}3\/3 up, tolerates 1 failure /);
  expect(lines).toHaveLength(24);
  expect(lines[23]).toMatch(/q quit$/);
});

test("a screen that changes its size shows the same again, and says when it is too small", async () => {
  const screen = show(wellCluster(), usual);
  const first = await screen.text();
  screen.resize({ columns: 200, rows: 50 });
  expect(await screen.seen("Peer URLs")).toContain("Peer URLs");
  screen.resize({ columns: 30, rows: 5 });
  expect((await screen.seen("needs")).trimEnd()).toBe("top needs 60 × 16, not 30 × 5");
  screen.resize(usual);
  expect(await screen.seen("q quit")).toBe(first);
});

test("keys that arrive together count one by one", async () => {
  const screen = show(wellCluster(), usual);
  await screen.text();
  screen.type("jj");
  expect(await screen.seen(" > n3")).toContain(" > n3");
  screen.type("k\r");
  expect(await screen.seen("MEMBER n2")).toContain("MEMBER n2");
});

test("q ends it, and gives the terminal back", async () => {
  const screen = show(wellCluster(), usual);
  await screen.text();
  expect(screen.raw).toContain("\x1b[?1049h");
  screen.type("q");
  await screen.ended();
  expect(screen.raw).toContain("\x1b[?1049l");
  expect(screen.raw.lastIndexOf("\x1b[?25h")).toBeGreaterThan(screen.raw.lastIndexOf("\x1b[?25l"));
});
