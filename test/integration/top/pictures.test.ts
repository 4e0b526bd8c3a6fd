// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import xterm from "@xterm/headless";
import { expect, onTestFinished, test, vi } from "vitest";
import { SIZE_MIN } from "../../../src/top/frame.ts";
import {
  BESIDE_COLUMNS,
  type Colour,
  type Row,
  type Size,
  type Span,
} from "../../../src/top/row.ts";
import { furtherScreens } from "../../../src/top/run.ts";
import { Top } from "../../../src/top/top.ts";
import { FakeCluster, HISTORY } from "./fake-cluster.ts";
import { pictureOf } from "./picture.ts";
import { sampleChanges } from "./sample-changes.ts";
import { degradedCluster, NOW_MS } from "./sample-cluster.ts";
import { sampleKeys, sampleLeases } from "./sample-keys.ts";
import { sampleRoles, sampleUsers } from "./sample-users.ts";
import { TerminalScreen } from "./terminal-screen.ts";

const SIZES: readonly Size[] = [
  { columns: 80, rows: 24 },
  { columns: 120, rows: 40 },
  { columns: 200, rows: 60 },
];

/** Keys to press, the text that shows their effect, and the columns from which on they count. */
type Step = readonly [keys: string, awaited: string, columnsMin?: number];

const SCREENS: Readonly<Record<string, readonly Step[]>> = {
  cluster: [["", "NOSPACE"]],
  keys: [["2/pods/shop/checkout\r", "> checkout"]],
  leases: [["3", "live/"]],
  watch: [["4", "62 changes"]],
  users: [
    ["5", "kube-apiserver"],
    ["jj", "> user    checkout"],
    ["\r", "Role service", BESIDE_COLUMNS],
  ],
  load: [["6", "Range key"]],
};

/** What the screens show after further keys. */
const DETAILS: Readonly<Record<string, readonly Step[]>> = {
  help: [["?", "KEYS"]],
  sizes: [["2sss", "largest first"]],
  slow: [
    ["6", "Range key"],
    ["j\r", "log 1.236s"],
  ],
  user: [
    ["5", "kube-apiserver"],
    ["jj", "> user    checkout"],
    ["\r", "Role service"],
  ],
  value: [
    ["2/checkout.json\r", "> checkout.json"],
    ["\r", '"currency"'],
  ],
};

async function show(size: Size, steps: readonly Step[]) {
  vi.useFakeTimers({ toFake: ["Date"], now: NOW_MS });
  onTestFinished(() => void vi.useRealTimers());
  const cluster = new FakeCluster(sampleKeys, {
    leases: sampleLeases,
    users: sampleUsers,
    roles: sampleRoles,
    watched: () => sampleChanges(NOW_MS, vi.setSystemTime),
  });
  const top = new Top({
    state: degradedCluster(),
    round: () => Promise.resolve(),
    screens: (changed) => furtherScreens(cluster.access(changed), HISTORY),
  });
  const screen = new TerminalScreen(top, size);
  onTestFinished(() => screen.close());
  for (const [keys, awaited, columnsMin = 0] of steps) {
    if (size.columns >= columnsMin) await screen.play(keys, awaited);
  }
  await screen.settle();
  expect(vanishing(top.rows(size)), "colours that some terminals do not show").toEqual([]);
  return screen;
}

/** Some terminals are white, some black, and on white yellow cannot be read either. */
const VANISHING: readonly (Colour | undefined)[] = ["white", "yellow", "black", "gray"];

function vanishing(rows: readonly Row[]): readonly Span[] {
  return (
    rows
      .flat()
      .filter(({ color, backgroundColor }) => !backgroundColor && VANISHING.includes(color))
      // The bars of charts are large enough.
      .filter(({ text }) => /[^ ▁-█]/.test(text))
  );
}

test.each(Object.entries(SCREENS))("the screen %s in pictures", async (name, steps) => {
  for (const size of SIZES) {
    const screen = await show(size, steps);
    const file = `screens/${name}-${size.columns}x${size.rows}.svg`;
    await expect(screen.picture()).toMatchFileSnapshot(file);
  }
});

test.each(Object.entries({ ...SCREENS, ...DETAILS }))(
  "%s on the smallest screen",
  async (name, steps) => {
    const screen = await show(SIZE_MIN, steps);
    await expect(await screen.text()).toMatchFileSnapshot(`screens/${name}-60x16.txt`);
  },
);

test("a wide character has two columns in a picture, and all text stays text", async () => {
  const terminal = new xterm.Terminal({ cols: 20, rows: 1, allowProposedApi: true });
  await new Promise<void>((resolve) => terminal.write("a<b>&\x1b[7;31m日本\x1b[mz█", resolve));
  const rows = pictureOf(terminal).split("\n").slice(-7);
  expect(rows).toEqual([
    '<rect class="red" x="40" y="0" width="32" height="16"/>',
    '<path class="" d="M80 0h8V16h-8z"/>',
    '<text x="0" y="12" textLength="40">a&lt;b>&amp;</text>',
    '<text x="40" y="12" textLength="32"><tspan class="background">日本</tspan></text>',
    '<text x="72" y="12" textLength="8">z</text>',
    "</svg>",
    "",
  ]);
});
