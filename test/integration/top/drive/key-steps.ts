// SPDX-License-Identifier: Apache-2.0

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ODD_NAMES, ODD_SEQUENCES } from "./keys.ts";
import { ended, type Step, start } from "./session.ts";
import type { Tmux } from "./tmux.ts";

/** An editor that shows the text, and asks for another one. */
/** It reads late, so the input is lost if `top` still reads from the terminal. */
const EDITOR = `#!/bin/sh
printf 'instead of %s: ' "$(cat "$1")"
until [ -e "$0.typed" ]; do sleep 0.1; done
read -r text
printf %s "$text" > "$1"
`;

/** Goes to a name, and waits until the search is over: other keys do nothing before. */
async function find(tmux: Tmux, name: string): Promise<void> {
  tmux.type(`/${name}\r`);
  await tmux.until(new RegExp(`^(?![^]*searching for)[^]*\\n > ${name}`));
}

export const oddNames: Step = async ({ tmux }) => {
  tmux.forgetRaw();
  tmux.type("2");
  await tmux.until("odd/");
  await find(tmux, "odd/");
  tmux.press("Enter");
  const text = await tmux.until("日本語");
  assert.equal(text.split("\n").slice(3).indexOf(""), ODD_NAMES.length);
  const raw = await tmux.rawUntil("日本語");
  for (const sequence of ODD_SEQUENCES) assert.ok(!raw.includes(sequence), sequence);
  tmux.press("Escape");
};

export const manyKeys: Step = async ({ tmux }) => {
  await tmux.until(/^ > odd\//m);
  await find(tmux, "many/");
  tmux.press("Enter");
  await tmux.until("key-000010");
  tmux.type("G");
  await tmux.until("100,000 of 100,000");
  await find(tmux, "key-077777");
  await find(tmux, "folders/");
  tmux.press("Enter");
  await tmux.until("f010/");
  tmux.type("G");
  await tmux.until("250 of 250");
  tmux.press("Escape");
};

export const foundKeys: Step = async ({ tmux }) => {
  await tmux.until(/^ > folders\//m);
  tmux.type("/gree");
  assert.doesNotMatch(await tmux.until("1 of 1"), /many/);
  tmux.press("Escape");
  await tmux.until("many/");
  tmux.type("s");
  await tmux.until(/^ > many\/ +100,000 keys/m);
  await find(tmux, "greeting");
  tmux.press("Enter");
  await tmux.until(/^ hello$/m);
  tmux.forgetRaw();
  tmux.type("y");
  await tmux.until("copied");
  await tmux.rawUntil(`\x1b]52;c;${Buffer.from("hello").toString("base64")}`);
};

export const editedKey: Step = async (stage) => {
  const { tmux } = stage;
  const editor = join(tmux.dir, "editor");
  writeFileSync(editor, EDITOR, { mode: 0o700 });
  await start(stage, `VISUAL=${editor}`, "--allow-changes");
  tmux.type("2");
  await find(tmux, "greeting");
  tmux.type("e");
  await tmux.until("instead of hello:");
  tmux.type("bye");
  tmux.press("Enter");
  await tmux.until("instead of hello: bye");
  writeFileSync(`${editor}.typed`, "");
  await tmux.until("updated greeting");
  tmux.type("h");
  await tmux.until(/^ > .*version 2, 3 B .*│ - hello$/m);
  tmux.type("jr");
  await tmux.until("Give greeting its value of revision");
  tmux.type("y");
  await tmux.until("restored greeting to revision");
  await tmux.until(/^ > .*version 3, 5 B .*│ - bye$/m);
  tmux.type("q");
  await ended(stage, 0);
};
