// SPDX-License-Identifier: Apache-2.0

import { ListCursor } from "./list-cursor.ts";
import { emptyRow, type Row, row, type Size } from "./row.ts";
import type { Hint, Screen } from "./screen.ts";
import type { Key } from "./terminal/keys.ts";
import { fitLeft, wrapWords } from "./text.ts";

const KEY_WIDTH = 14;

const KEYS: readonly (readonly [string, string])[] = [
  ["1 to 9", "switch to the screen with this number"],
  [":", "all commands that work now, found by what they do"],
  ["arrows, j k", "move; right or Enter opens, left or Esc goes back"],
  ["g G, PgUp PgDn", "first and last row; page up and down"],
  ["/, n", "filter the open folder, then Enter searches below it; find next"],
  ["s", "sort keys by name, number in a folder, last change or size"],
  ["h", "the versions of a key, or a folder's latest changes; r restores one"],
  ["J K", "scroll the changed lines of a version or a change"],
  ["x m, v, y", "show a Secret's data or managedFields; change the format; copy"],
  ["+ -", "refresh less or more often, every 0.5 to 60 s"],
  ["p, r", "pause; refresh now"],
  ["mouse", "a click chooses a row or presses a key, a second one opens; Shift selects text"],
  ["?", "this help"],
  [
    "m d a, e d",
    "with --allow-changes: make a member the leader, defragment it, disarm its alarms; open " +
      "a key in your editor, or delete it",
  ],
  ["u, x, w", "with --allow-changes: plan the undo of a change, pick its parts, write the plan"],
  ["q, Ctrl-C", "quit; Ctrl-Z suspends"],
];

const SECTIONS: readonly (readonly [string, readonly string[]])[] = [
  [
    "TERMS",
    [
      "HEALTHY     all members respond, and nothing affects clients.",
      "DEGRADED    a member is down, backups fail, or clients are affected.",
      "NO QUORUM   too few members respond: all writes fail.",
      "BEHIND      log entries that the member has not applied yet.",
    ],
  ],
  [
    "ALARM NOSPACE: a member has reached its quota, and all writes are rejected",
    [
      "1. delete what you do not need:  etcdx ctl du shows the largest folders",
      "2. drop the history:             etcdx ctl compaction --physical latest",
      "With --space-monitor, the alarm clears once 10% is free. Upstream etcd needs",
      "etcdx ctl defrag --cluster, and then etcdx ctl alarm disarm.",
      "Or restart the members with a larger --quota-backend-bytes.",
    ],
  ],
  [
    "A MEMBER DOES NOT RESPOND",
    [
      "1. start it: the others bring it up to date",
      "2. if its machine or its data are lost, replace it by a new one:",
      "   etcdx ctl member replace NAME NAME --peer-urls=URL",
      "Enter on the member shows the command with its name and URL.",
    ],
  ],
  [
    "ALARM CORRUPT: the data of a member differs from the others",
    [
      "1. find the member:      etcdx ctl endpoint hashkv --cluster",
      "2. stop it, move its data directory aside, and replace it as above",
      "3. disarm the alarm:     etcdx ctl alarm disarm",
    ],
  ],
];

/** The meaning of keys and terms. */
export class HelpScreen implements Screen {
  readonly name = "Help";
  readonly #cursor = new ListCursor();
  #length = 0;
  #first = 0;
  #height = 0;

  press(key: Key): void {
    this.#cursor.press(key, this.#length);
  }

  hints(): readonly Hint[] {
    const isMore = this.#first + this.#height < this.#length;
    return [["Esc", "back"], ...(isMore ? [["↓ PgDn", "more below"] as const] : [])];
  }

  rows(size: Size): Row[] {
    const all = helpRows(size.columns);
    this.#length = all.length;
    // The chosen row is the first visible one, so that every key moves the text.
    const first = Math.max(Math.min(this.#cursor.at, all.length - size.rows), 0);
    this.#cursor.window(all.length, size.rows);
    [this.#first, this.#height] = [first, size.rows];
    return all.slice(first, first + size.rows);
  }
}

function helpRows(columns: number): Row[] {
  const width = columns - 1;
  return [
    row(" KEYS", { bold: true }),
    ...KEYS.flatMap(([keys, text]) =>
      wrapWords(text, width - KEY_WIDTH - 2).map((line, at) => [
        { text: ` ${fitLeft(at === 0 ? keys : "", KEY_WIDTH)}  `, bold: true },
        { text: line },
      ]),
    ),
    ...SECTIONS.flatMap(([title, lines]) => [
      emptyRow,
      ...wrapWords(title, width).map((line) => row(` ${line}`, { bold: true })),
      ...lines.flatMap((line) => {
        // The text after a term or a number is wrapped below itself.
        const indent = /^(?:\S+(?: \S+)? {2,}|\d\. )/.exec(line)?.[0].length ?? 0;
        return wrapWords(line, width, indent).map((part) => row(` ${part}`));
      }),
    ]),
  ];
}
