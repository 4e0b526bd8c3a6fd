// SPDX-License-Identifier: Apache-2.0

import { connect, type Socket } from "node:net";
import type { LogSink, LogThreshold } from "./logger.ts";

/** The socket of systemd's journal. */
export const JOURNAL_SOCKET = "/run/systemd/journal/stdout";
/** Maximum size of unsent lines; beyond it, lines go to standard error. */
const WAITING_BYTES_MAX = 1024 * 1024;

/** syslog's priorities, which the journal stores as PRIORITY. */
const priorities: Readonly<Record<LogThreshold, number>> = {
  debug: 7,
  info: 6,
  warn: 4,
  error: 3,
  dpanic: 2,
  panic: 2,
  fatal: 2,
};

/**
 * Writes lines to the journal's stream socket: a header that identifies the program, then lines
 * with their priority in front. Lines that it does not accept go to `instead`.
 */
export class Journal {
  /** Resolves when the journal is connected; rejects with the cause otherwise. */
  readonly opened: Promise<void>;
  readonly #socket: Socket;

  constructor(identifier: string, path = JOURNAL_SOCKET) {
    const socket = connect(path);
    this.#socket = socket;
    this.opened = new Promise((resolve, reject) => {
      socket.once("connect", resolve).once("error", reject);
    });
    // A journal that disconnects later is no reason to stop: `writable` shows it.
    socket.on("error", () => {});
    socket.unref();
    // Identifier, unit, priority, "lines begin with a priority", and no forwarding.
    socket.write(`${identifier}\n\n${priorities.info}\n1\n0\n0\n0\n`);
  }

  sink(instead: LogSink): LogSink {
    return (line, level) => {
      const isTaking = this.#socket.writable && this.#socket.writableLength < WAITING_BYTES_MAX;
      if (isTaking) this.#socket.write(`<${priorities[level]}>${line}`);
      else instead(line, level);
    };
  }

  close(): void {
    this.#socket.end();
  }
}
