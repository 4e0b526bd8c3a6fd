// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { asError, errorText } from "../base/error-text.ts";
import { errorCode } from "../base/system-error.ts";
import { createFileReader, type FileReader, READ_MS_MAX } from "./file-reader.ts";
import { fileVersions, isOnProgramVolume } from "./file-versions.ts";

const POLL_MS = 500;

/** Returns the bytes of one of the files; throws the error of reading it. */
export type ReadFile = (path: string) => Buffer;

export interface RenewedFilesOptions<Content> {
  readonly paths: readonly string[];
  /** Throws if the files are unusable, or do not match each other. */
  readonly parse: (read: ReadFile) => Content;
  readonly renewed: (content: Content) => void;
  /** Called once per cause, while the old content stays. */
  readonly failed: (error: string) => void;
}

type Files = ReadonlyMap<string, Buffer | Error>;

/** By directory, so that a hung volume does not delay the files on another one. */
const readers = new Map<string, FileReader>();

function readerOf(paths: readonly string[]): FileReader {
  const key = [...new Set(paths.map((path) => dirname(path)))].sort().join();
  return readers.getOrInsertComputed(key, () => createFileReader(READ_MS_MAX));
}

/**
 * What files contain. Only the constructor waits for them: changes are polled in the background,
 * read by a child process, and parsed and reported at the next use. While the files are unusable, as
 * when a volume hangs or half of a change has arrived, their last usable content counts.
 */
export class RenewedFiles<Content> {
  readonly #options: RenewedFilesOptions<Content>;
  /** Spares most members a process that only polls. */
  readonly #pollsHere: boolean;
  readonly #initial = new Map<string, Buffer>();
  #content: Content;
  /** Of the files that were read last. */
  #versions: string;
  /** What a poll has found since the last use: the files, or why it failed. */
  #found: Files | string | undefined;
  #poll: Promise<void> | undefined;
  #failure: string | undefined;

  /** Throws what `parse` throws. */
  constructor(options: RenewedFilesOptions<Content>) {
    const { paths, parse } = options;
    this.#options = options;
    this.#versions = fileVersions(paths);
    this.#pollsHere = paths.every(isOnProgramVolume);
    this.#content = parse((path) => {
      return this.#initial.getOrInsertComputed(path, () => readFileSync(path));
    });
    if (paths.length > 0) pollWhileInUse(new WeakRef(this));
  }

  get current(): Content {
    const found = this.#found;
    this.#found = undefined;
    if (typeof found === "string") this.#fail(found);
    else if (found !== undefined) this.#parse(found);
    return this.#content;
  }

  /** Checks the files, unless a check is running. Never rejects. */
  poll(): Promise<void> {
    this.#poll ??= this.#readChanges()
      .catch((error: unknown) => {
        this.#found ??= errorText(error);
      })
      .finally(() => {
        this.#poll = undefined;
      });
    return this.#poll;
  }

  async #readChanges(): Promise<void> {
    const { paths } = this.#options;
    const reader = readerOf(paths);
    const versions = this.#pollsHere ? fileVersions(paths) : await reader.call("versions", paths);
    if (versions === this.#versions) return;
    const files = new Map<string, Buffer | Error>();
    for (const path of paths) {
      const bytes = await reader.call("read", path).catch(asFileError);
      files.set(path, bytes ?? this.#initial.get(path) ?? new Error("it can be read only once"));
    }
    this.#found = files;
    // A missing file has a version of its own. Other causes, such as permissions, end unnoticed.
    const isSettled = (bytes: Buffer | Error): boolean =>
      Buffer.isBuffer(bytes) || errorCode(bytes) === "ENOENT";
    this.#versions = [...files.values()].every(isSettled) ? versions : "";
  }

  #parse(files: Files): void {
    try {
      this.#content = this.#options.parse((path) => {
        const bytes = files.get(path);
        if (Buffer.isBuffer(bytes)) return bytes;
        throw bytes;
      });
    } catch (error) {
      return this.#fail(errorText(error));
    }
    this.#failure = undefined;
    this.#options.renewed(this.#content);
  }

  #fail(text: string): void {
    if (text !== this.#failure) this.#options.failed(text);
    this.#failure = text;
  }
}

/** An error without a code is one of the process, and ends the poll. */
function asFileError(error: unknown): Error {
  if (errorCode(error) === undefined) throw error;
  return asError(error);
}

function pollWhileInUse(files: WeakRef<{ poll(): unknown }>): void {
  const timer = setInterval(() => {
    if (files.deref()?.poll() === undefined) clearInterval(timer);
  }, POLL_MS).unref();
}
