// SPDX-License-Identifier: Apache-2.0

import type { RaftLogger } from "../../../../src/core/raft/index.ts";

const LEVELS = ["DEBUG", "INFO", "WARN", "ERROR", "FATAL", "NONE"] as const;
export type Level = (typeof LEVELS)[number];

/** Finds a level by its name, ignoring case. */
export function parseLevel(name: string): Level | undefined {
  return LEVELS.find((level) => level === name.toUpperCase());
}

export const LEVEL_NAMES: string = LEVELS.join(" ");

/**
 * The output of a directive. The engine logs to the same text, so that its lines appear in order.
 * The level NONE suppresses everything, including the output of directives.
 */
export class Output implements RaftLogger {
  level: Level = "DEBUG";
  #text = "";

  get text(): string {
    return this.#text;
  }

  clear(): void {
    this.#text = "";
  }

  print(text: string): void {
    if (this.level !== "NONE") this.#text += text;
  }

  printLine(text: string): void {
    this.print(`${text}\n`);
  }

  /** Runs `body` and indents its output by two spaces. */
  indented<T>(body: () => T): T {
    const outer = this.#text;
    this.#text = "";
    try {
      return body();
    } finally {
      const lines = this.#text.split("\n");
      if (lines.at(-1) === "") lines.pop();
      this.#text = outer + lines.map((line) => `  ${line}\n`).join("");
    }
  }

  #log(level: Level, text: string): void {
    if (LEVELS.indexOf(this.level) <= LEVELS.indexOf(level)) this.printLine(`${level} ${text}`);
  }

  debug(text: string): void {
    this.#log("DEBUG", text);
  }

  info(text: string): void {
    this.#log("INFO", text);
  }

  warn(text: string): void {
    this.#log("WARN", text);
  }

  error(text: string): void {
    this.#log("ERROR", text);
  }
}
