// SPDX-License-Identifier: Apache-2.0

import { PassThrough, Writable } from "node:stream";
import xterm from "@xterm/headless";
import chalk from "chalk";
import { render } from "ink";
import { createElement } from "react";
import { expect } from "vitest";
import type { Size } from "../../../src/top/row.ts";
import { InkScreen } from "../../../src/top/terminal/ink-screen.ts";
import { INK_OPTIONS } from "../../../src/top/terminal/interactive.ts";
import type { Top } from "../../../src/top/top.ts";
import { pictureOf } from "./picture.ts";

// Ink asks it for the colours; the tests themselves may run without a terminal.
chalk.level = 1;

/** The terminal to which Ink writes. */
class Screen extends Writable {
  readonly isTTY = true;
  readonly terminal: xterm.Terminal;
  raw = "";

  constructor({ columns, rows }: Size) {
    super({ decodeStrings: false });
    this.terminal = new xterm.Terminal({ cols: columns, rows, allowProposedApi: true });
  }

  get columns(): number {
    return this.terminal.cols;
  }

  get rows(): number {
    return this.terminal.rows;
  }

  override _write(chunk: string | Buffer, _encoding: string, done: () => void): void {
    this.raw += chunk.toString();
    // Converts line ends, as the kernel's terminal driver does.
    this.terminal.write(chunk.toString().replaceAll("\n", "\r\n"), done);
  }
}

class Keyboard extends PassThrough {
  readonly isTTY = true;
  setRawMode(): this {
    return this;
  }
  ref(): this {
    return this;
  }
  unref(): this {
    return this;
  }
}

/** `top` in a terminal in memory. */
export class TerminalScreen {
  readonly #top: Top;
  readonly #screen: Screen;
  readonly #keyboard = new Keyboard();
  readonly #app: ReturnType<typeof render>;

  constructor(top: Top, size: Size) {
    this.#top = top;
    this.#screen = new Screen(size);
    // Ink's types require whole streams, but it uses only these parts.
    const stdout = this.#screen as unknown as NodeJS.WriteStream;
    const stdin = this.#keyboard as unknown as NodeJS.ReadStream;
    const suspend = () => undefined;
    const element = createElement(InkScreen, { top, suspend, isColoured: true, hasMouse: true });
    this.#app = render(element, { ...INK_OPTIONS, stdout, stdin, patchConsole: false });
  }

  /** All output, including control sequences. */
  get raw(): string {
    return this.#screen.raw;
  }

  type(text: string): void {
    this.#keyboard.write(text);
  }

  /** Clicks on the first place with this text. */
  async click(text: string): Promise<void> {
    const lines = (await this.text()).split("\n");
    const row = lines.findIndex((line) => line.includes(text));
    this.type(`\x1b[<0;${(lines[row]?.indexOf(text) ?? 0) + 1};${row + 1}M`);
  }

  resize({ columns, rows }: Size): void {
    this.#screen.terminal.resize(columns, rows);
    this.#screen.emit("resize");
  }

  /** The rows as a user sees them, once all pending updates are drawn. */
  async text(): Promise<string> {
    await this.#app.waitUntilRenderFlush();
    const { buffer, rows } = this.#screen.terminal;
    const lines = Array.from({ length: rows }, (_, at) =>
      buffer.active.getLine(buffer.active.viewportY + at)?.translateToString(true),
    );
    return `${lines.join("\n")}\n`;
  }

  /** Draws it again until nothing changes any more. A draw can start a read, which a later one shows. */
  async settle(): Promise<void> {
    for (let before = ""; ;) {
      this.#top.onChange();
      const text = await this.text();
      if (text === before && !/ reading *$/m.test(text)) return;
      before = text;
    }
  }

  /** The screen as an SVG. */
  picture(): string {
    return pictureOf(this.#screen.terminal);
  }

  /** Waits until the screen contains the text; after a timeout returns the screen as it is. */
  async seen(text: string, looks = LOOKS_MAX): Promise<string> {
    for (let look = 0; look < looks; look++) {
      const screen = await this.text();
      if (screen.includes(text)) return screen;
      await new Promise((resolve) => {
        setTimeout(resolve, LOOK_GAP_MS);
      });
    }
    return this.text();
  }

  /** Types keys, and expects that the screen then shows a text. */
  async play(keys: string, awaited: string): Promise<string> {
    this.type(keys);
    const text = await this.seen(awaited);
    expect(text, `after ${JSON.stringify(keys)}`).toContain(awaited);
    return text;
  }

  /** Waits until it exits by itself. */
  async ended(): Promise<void> {
    await this.#app.waitUntilExit();
  }

  async close(): Promise<void> {
    this.#app.unmount();
    await this.#app.waitUntilExit();
  }
}

const LOOKS_MAX = 500;
const LOOK_GAP_MS = 10;
