// SPDX-License-Identifier: Apache-2.0

import { closeSync, constants, fstatSync, openSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { isDescriptorPath } from "../../platform/descriptor-path.ts";
import { DescriptorOutput, type LogOutput } from "./descriptor-output.ts";
import { Journal } from "./journal.ts";
import type { LogSink } from "./logger.ts";
import { ProcessOutput } from "./process-output.ts";
import type { LogRotation } from "./rotating-file.ts";

/** An output that could not be opened; `cause` has the system's reason. */
export class LogOutputError extends Error {
  readonly output: string;
  constructor(output: string, cause: unknown) {
    super(`cannot open log output ${output}`, { cause });
    this.name = "LogOutputError";
    this.output = output;
  }
}

/** The output name for systemd's journal. */
export const JOURNAL = "systemd/journal";

/** A standard stream; lines go directly to `fd` if it has one, without the stream's buffering. */
export interface StandardStream {
  readonly fd?: number;
  write(text: string): unknown;
}

export interface StandardStreams {
  readonly stdout: StandardStream;
  readonly stderr: StandardStream;
  /** The program's name in the journal; `etcd` by default. */
  readonly identifier?: string;
  /** The journal's socket; systemd's by default. */
  readonly journalPath?: string;
  /** If set, a stream that is redirected to a file on another volume is written by a child process. */
  readonly dataDir?: string | undefined;
}

const unclosed = new Set<LogOutputs>();

function flushAll(): void {
  for (const outputs of unclosed) outputs.flush();
}

/** The outputs of a server log. Writing to them never waits (ADR 42); an exit flushes them. */
export class LogOutputs {
  readonly sinks: LogSink[] = [];
  readonly #streams: StandardStreams;
  readonly #outputs: LogOutput[] = [];
  #journal: Journal | undefined;

  private constructor(streams: StandardStreams) {
    this.#streams = streams;
    if (unclosed.size === 0) process.on("exit", flushAll);
    unclosed.add(this);
  }

  /** Opens `stderr`, `stdout` and files, which are appended to. Rejects with a `LogOutputError`. */
  static async open(
    names: readonly string[],
    streams: StandardStreams,
    rotation?: LogRotation,
  ): Promise<LogOutputs> {
    const outputs = new LogOutputs(streams);
    for (const name of names) {
      try {
        outputs.sinks.push(await outputs.#open(name, rotation));
      } catch (error) {
        outputs.close();
        throw new LogOutputError(name, error);
      }
    }
    return outputs;
  }

  /** Lines that were lost, counted for each output. */
  get dropped(): number {
    return this.#outputs.reduce((sum, { dropped }) => sum + dropped, 0);
  }

  /** Blocks until all lines are written, unless an output hangs. */
  flush(): void {
    for (const output of this.#outputs) output.flush();
  }

  close(): void {
    this.flush();
    for (const output of this.#outputs) output.close();
    this.#journal?.close();
    unclosed.delete(this);
    if (unclosed.size === 0) process.off("exit", flushAll);
  }

  async #open(name: string, rotation: LogRotation | undefined): Promise<LogSink> {
    if (name === "/dev/null") return () => {};
    if (name === "stderr" || name === "stdout") return this.#openStream(this.#streams[name]);
    if (name === JOURNAL) {
      const { identifier = "etcd", journalPath, stderr } = this.#streams;
      this.#journal = new Journal(identifier, journalPath);
      await this.#journal.opened;
      return this.#journal.sink(await this.#openStream(stderr));
    }
    if (!isDescriptorPath(name)) {
      const output = new ProcessOutput({ path: name, rotation });
      const result = await output.open();
      if (result.kind === "opened") return this.#add(output);
      output.close();
      if (result.kind === "failed") throw new Error(result.reason);
    }
    const fd = openSync(name, constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK);
    return this.#openDescriptor(fd, () => closeSync(fd));
  }

  async #openStream(stream: StandardStream): Promise<LogSink> {
    if (stream.fd === undefined) return (line) => stream.write(line);
    const fd = reopenNonBlocking(stream.fd);
    if (fd === undefined) return this.#openDescriptor(stream.fd);
    return this.#openDescriptor(fd, () => closeSync(fd));
  }

  async #openDescriptor(fd: number, release?: () => void): Promise<LogSink> {
    const { dataDir } = this.#streams;
    const file = fstatSync(fd);
    const direct = this.#add(new DescriptorOutput(fd, release));
    if (!file.isFile() || dataDir === undefined || file.dev === deviceOf(dataDir)) return direct;
    const output = new ProcessOutput(fd);
    await output.open();
    return this.#add(output);
  }

  #add(output: LogOutput): LogSink {
    this.#outputs.push(output);
    return (line, level) => output.write(line, level === "fatal" || level === "panic");
  }
}

/**
 * A descriptor of our own for a pipe or a terminal. Node makes an inherited pipe or socket
 * non-blocking, but any process that shares it can undo that.
 */
function reopenNonBlocking(fd: number): number | undefined {
  const file = fstatSync(fd);
  if (!file.isFIFO() && !file.isCharacterDevice()) return undefined;
  try {
    const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants;
    return openSync(`/proc/self/fd/${fd}`, O_WRONLY | O_NONBLOCK | O_NOCTTY);
  } catch {
    return undefined;
  }
}

/** The device of a directory, or of the nearest existing one above it. */
function deviceOf(path: string): number | undefined {
  try {
    return statSync(path).dev;
  } catch {
    return dirname(path) === path ? undefined : deviceOf(dirname(path));
  }
}
