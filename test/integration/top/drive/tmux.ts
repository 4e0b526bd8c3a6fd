// SPDX-License-Identifier: Apache-2.0

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Size } from "../../../../src/top/row.ts";

const WAIT_MS = 30_000;
const LOOK_GAP_MS = 50;

/** A shell in a terminal of tmux, with its own tmux server. */
export class Tmux {
  readonly dir = mkdtempSync(join(tmpdir(), "etcdx-tmux-"));
  readonly #raw = join(this.dir, "raw");

  constructor({ columns, rows }: Size, cwd: string) {
    const size = ["-x", String(columns), "-y", String(rows)];
    // The caller's colour settings must not affect this terminal.
    const plain = "env -u CI -u NO_COLOR -u FORCE_COLOR LANG=C.UTF-8 PS1='$ '";
    const shell = `${plain} bash --norc --noprofile`;
    this.#run("-f", "/dev/null", "new-session", "-d", ...size, "-c", cwd, shell);
    this.#run("set", "-g", "status", "off");
    this.resize({ columns, rows });
    this.#run("pipe-pane", `cat > '${this.#raw}'`);
  }

  #run(...words: readonly string[]): string {
    return execFileSync("tmux", ["-S", join(this.dir, "socket"), ...words], { encoding: "utf8" });
  }

  resize({ columns, rows }: Size): void {
    this.#run("resize-window", "-x", String(columns), "-y", String(rows));
  }

  /** Types the text literally and at once. */
  type(text: string): void {
    this.#run("send-keys", "-l", text);
  }

  /** Presses a key with its name in tmux, such as `C-c`. */
  press(key: string): void {
    this.#run("send-keys", key);
  }

  /** Clicks on the first place of a text. */
  click(text: string): void {
    const rows = this.text().split("\n");
    const row = rows.findIndex((line) => line.includes(text));
    this.type(`\x1b[<0;${(rows[row]?.indexOf(text) ?? 0) + 1};${row + 1}M`);
  }

  /** Clears the screen and runs a shell command. */
  command(line: string): void {
    this.type(`clear; ${line}`);
    this.press("Enter");
  }

  text(): string {
    return this.#run("capture-pane", "-p");
  }

  /** Whether the alternate screen is active and the cursor visible: `0 1` for a shell. */
  flags(): string {
    return this.#run("display-message", "-p", "#{alternate_on} #{cursor_flag}").trim();
  }

  /** All output, including control sequences, once it has the text: it may lag behind the screen. */
  async rawUntil(wanted: string): Promise<string> {
    for (const deadline = Date.now() + WAIT_MS; ; await delay(LOOK_GAP_MS)) {
      const raw = existsSync(this.#raw) ? readFileSync(this.#raw, "utf8") : "";
      if (raw.includes(wanted)) return raw;
      if (Date.now() > deadline) throw new Error(`no ${JSON.stringify(wanted)} in the output`);
    }
  }

  forgetRaw(): void {
    writeFileSync(this.#raw, "");
  }

  /** Waits until the screen matches; returns its text. */
  async until(wanted: string | RegExp): Promise<string> {
    const deadline = Date.now() + WAIT_MS;
    for (;;) {
      const text = this.text();
      if (typeof wanted === "string" ? text.includes(wanted) : wanted.test(text)) return text;
      if (Date.now() > deadline) throw new Error(`no ${wanted} on the screen:\n${text}`);
      await delay(LOOK_GAP_MS);
    }
  }

  close(): void {
    this.#run("kill-server");
    rmSync(this.dir, { recursive: true, force: true });
  }
}
