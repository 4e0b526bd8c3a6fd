// SPDX-License-Identifier: Apache-2.0

import { readSync } from "node:fs";
import type { Socket } from "node:net";
import { settlesWithin } from "../../base/contracts/timers.ts";
import { threadUrl } from "../../base/thread-url.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { spawnModule } from "../../platform/worker-process.ts";
import { blockUntilDone, DescriptorOutput, type LogOutput } from "./descriptor-output.ts";
import type { LogRotation } from "./rotating-file.ts";

/** A start waits this long for the file to open, and then goes on without it. */
const OPEN_MS_MAX = 2000;
/** A process that has exited is replaced at the next line, but not more often than this. */
const RESTART_MS_MIN = 1000;
const CONFIRMATION_POLL_MS = 20;

/** The process's descriptor of a file that is already open. */
export const INHERITED_FD = 3;
export const CONFIRMATIONS = { written: ".", lost: "x" } as const;

export interface LogFile {
  readonly path: string;
  readonly rotation: LogRotation | undefined;
}

export type OpenResult =
  | { readonly kind: "opened" }
  /** The path leads to a descriptor of this process, which has to open it itself. */
  | { readonly kind: "descriptor" }
  | { readonly kind: "failed"; readonly reason: string };

/** Node has no public way to use a child's socket synchronously, which a flush at exit needs. */
function descriptorOf(socket: unknown): number {
  const fd = (socket as { _handle?: { fd?: unknown } } | undefined)?._handle?.fd;
  if (typeof fd !== "number") throw new Error("cannot start the process that writes the log");
  return fd;
}

interface Link {
  readonly fd: number;
  readonly output: DescriptorOutput;
  readonly opened: Promise<OpenResult>;
  readonly started: Promise<unknown>;
}

const confirmations = Buffer.alloc(4096);

/** A log file that a child process writes, so that only the child waits for the volume. */
export class ProcessOutput implements LogOutput {
  readonly #file: LogFile | number;
  #link: Link | undefined;
  #restartAtMs = 0;
  #unconfirmed = 0;
  #dropped = 0;
  #poll: NodeJS.Timeout | undefined;

  /** `file` may be the descriptor of an open file. */
  constructor(file: LogFile | number) {
    this.#file = file;
  }

  get dropped(): number {
    return this.#dropped;
  }

  /** A file that takes too long counts as opened: its lines are buffered. */
  async open(): Promise<OpenResult> {
    this.#link = this.#spawn();
    const { started, opened } = this.#link;
    await started;
    return (await settlesWithin(systemTimers, opened, OPEN_MS_MAX)) ? opened : { kind: "opened" };
  }

  write(line: string, isLast: boolean): void {
    if (this.#link === undefined && performance.now() >= this.#restartAtMs) this.#restart();
    this.#readConfirmations();
    const output = this.#link?.output;
    const before = output?.dropped;
    output?.write(line, isLast);
    if (output === undefined || output.dropped !== before) this.#dropped++;
    else this.#unconfirmed += line.split("\n").length - 1;
    this.#pollUntilConfirmed();
  }

  /** The child stops copying lines once unread confirmations have filled the socket. */
  #pollUntilConfirmed(): void {
    if (this.#unconfirmed === 0) return;
    this.#poll ??= setTimeout(() => {
      this.#poll = undefined;
      this.#readConfirmations();
      this.#pollUntilConfirmed();
    }, CONFIRMATION_POLL_MS).unref();
  }

  flush(): void {
    blockUntilDone(() => {
      this.#link?.output.drain();
      this.#readConfirmations();
      return this.#unconfirmed;
    });
  }

  /** The process writes what it has received, and exits. */
  close(): void {
    this.#restartAtMs = Number.POSITIVE_INFINITY;
    this.#unlink();
  }

  #restart(): void {
    try {
      this.#link = this.#spawn();
    } catch {
      // Without free descriptors or memory, lines are counted as dropped until a later attempt.
    }
  }

  #unlink(): void {
    this.#link?.output.close();
    this.#link = undefined;
    this.#dropped += this.#unconfirmed;
    this.#unconfirmed = 0;
  }

  #readConfirmations(): void {
    while (this.#link !== undefined && this.#unconfirmed > 0) {
      let count: number;
      try {
        count = readSync(this.#link.fd, confirmations);
      } catch {
        // There are none yet.
        return;
      }
      if (count === 0) return this.#unlink();
      this.#unconfirmed -= count;
      this.#dropped +=
        confirmations.toString("latin1", 0, count).split(CONFIRMATIONS.lost).length - 1;
    }
  }

  #spawn(): Link {
    this.#restartAtMs = performance.now() + RESTART_MS_MIN;
    const file = this.#file;
    const isOpen = typeof file === "number";
    const child = spawnModule(
      threadUrl("log-process", import.meta.url),
      ["pipe", "pipe", "ignore", isOpen ? file : "ignore"],
      JSON.stringify(isOpen ? {} : file),
    );
    const started = Promise.withResolvers<void>();
    const opened = Promise.withResolvers<OpenResult>();
    // Node closes the socket right before this event, and its number may then be reused.
    const ended = (): void => {
      if (this.#link?.opened === opened.promise) this.#unlink();
      started.resolve();
      opened.resolve({ kind: "failed", reason: "the process that writes it has exited" });
    };
    child.on("error", ended).on("exit", ended);
    const fd = descriptorOf(child.stdin);
    const [input, result] = [child.stdin as Socket, child.stdout as Socket];
    input.unref();
    let text = "";
    result.setEncoding("utf8").on("data", (part: string) => {
      result.unref();
      started.resolve();
      text += part;
      if (text.endsWith("\n")) opened.resolve(JSON.parse(text));
    });
    const output = new DescriptorOutput(fd, () => input.destroy());
    return { fd, output, opened: opened.promise, started: started.promise };
  }
}
