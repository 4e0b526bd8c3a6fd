// SPDX-License-Identifier: Apache-2.0

import type { ByteText } from "../base/byte-text.ts";
import type { Action } from "./actions.ts";
import type { Row, Size } from "./row.ts";
import type { Key } from "./terminal/keys.ts";

/** A key and what it does. */
export type Hint = readonly [key: Key, effect: string];

/** The content between the title and the line of keys. */
export interface Screen {
  readonly name: string;
  /** The keys of its own that work now. */
  hints?(): readonly Hint[];
  /** The keys of its own that work now, and change the cluster. */
  changeHints?(): readonly Hint[];
  /** At most `size.rows` rows; wider ones are truncated. */
  rows(size: Size, nowMs: number): readonly Row[];
  press(key: Key): void;
  /** The screen becomes visible, and reads its data. */
  open?(): void;
  close?(): void;
  /** Reads its data again, because the user wants to, or after a change that it has made. */
  refresh?(isAfterChange: boolean): void;
  /** Shows only what has this text in its name, while it is typed after `/`. */
  filter?(text: string): void;
  /** Searches for a text typed after `/`, and for its next match. */
  find?(text: string): void;
  findNext?(): void;
  /** The text in sight that `y` copies. */
  copy?(): ByteText | undefined;
  /** The change for a key, if changes are allowed. */
  change?(key: Key): Action | undefined;
  /** Work for a key that needs the terminal for itself, such as an editor; it returns a message. */
  borrow?(key: Key): (() => Promise<string>) | undefined;
}
