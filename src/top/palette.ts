// SPDX-License-Identifier: Apache-2.0

import { ListCursor } from "./list-cursor.ts";
import { type Row, row, type Size } from "./row.ts";
import type { Hint, Screen } from "./screen.ts";
import type { Key } from "./terminal/keys.ts";
import { fitLeft } from "./text.ts";

const KEY_WIDTH = 8;

/** All commands that work now, found by what they do. */
export class Palette implements Screen {
  readonly name = "Commands";
  readonly #commands: readonly Hint[];
  readonly #cursor = new ListCursor();
  #found: readonly Hint[];

  constructor(commands: readonly Hint[]) {
    this.#commands = commands;
    this.#found = commands;
  }

  /** The key of the chosen command. */
  get chosen(): Key | undefined {
    return this.#found[this.#cursor.at]?.[0];
  }

  hints(): readonly Hint[] {
    return [
      ["Enter", "run it"],
      ["Esc", "back"],
    ];
  }

  /** Shows the commands that contain all words, or have this key. */
  filter(text: string): void {
    const words = text.toLowerCase().split(" ");
    this.#found = this.#commands.filter(
      ([key, effect]) => key === text || words.every((word) => effect.toLowerCase().includes(word)),
    );
    this.#cursor.at = 0;
  }

  press(key: Key): void {
    this.#cursor.press(key, this.#found.length);
  }

  rows(size: Size): Row[] {
    return [
      row(` COMMANDS${this.#found.length === 0 ? "  none does that" : ""}`, { bold: true }),
      ...this.#cursor.rows(this.#found, size.rows - 1, ([key, effect]) => [
        { text: fitLeft(key, KEY_WIDTH), bold: true },
        { text: effect },
      ]),
    ];
  }
}
