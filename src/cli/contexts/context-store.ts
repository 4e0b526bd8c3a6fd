// SPDX-License-Identifier: Apache-2.0
//
// A context is the client file `contexts/NAME.json` in the user's configuration directory. The file
// `current-context` beside that directory names the one that commands use unasked.

import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { errorText } from "../../base/error-text.ts";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import type { Environment } from "../../base/flag-input.ts";
import { goQuote } from "../../base/go-quote.ts";
import { syncPath } from "../../base/sync-path.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { badArguments, CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { readSettings, type Settings, settingsIn, settingsObject } from "../flags/client-config.ts";
import { readTextFile } from "../json-file.ts";

const ENDING = ".json";

/** Whether a text is safe as a file's name, as a word of a shell, and on a terminal. */
function isName(text: string): boolean {
  // Unicode's classes take a millisecond to load, which each command would pay.
  return /^[a-z][\w-]{0,62}$/.test(text) || /^[\p{L}\p{N}][\p{L}\p{M}\p{N}._@-]{0,62}$/u.test(text);
}

/** The contexts of the user. */
export class ContextStore {
  /** Undefined for a user without a home, who has no contexts. */
  readonly #directory: string | undefined;

  constructor({ ETCDX_CONFIG_DIR, XDG_CONFIG_HOME = "", APPDATA, HOME }: Environment) {
    const usual = process.platform === "win32" ? APPDATA : HOME && join(HOME, ".config");
    const parent = isAbsolute(XDG_CONFIG_HOME) ? XDG_CONFIG_HOME : usual;
    this.#directory = ETCDX_CONFIG_DIR || (parent ? join(parent, "etcdx") : undefined);
  }

  #path(...names: readonly string[]): string {
    if (this.#directory !== undefined) return join(this.#directory, ...names);
    throw badArguments("there is no directory for contexts: set HOME or ETCDX_CONFIG_DIR");
  }

  /** @throws {CommandFailure} for an invalid name */
  fileOf(name: string): string {
    if (isName(name)) return this.#path("contexts", name + ENDING);
    const rule = "use up to 63 letters, digits and . _ @ -, and begin with a letter or digit";
    throw badArguments(`invalid context name ${goQuote(name)}: ${rule}`);
  }

  names(): string[] {
    if (this.#directory === undefined || !existsSync(this.#path("contexts"))) return [];
    const path = this.#path("contexts");
    return attempt(`read ${path}`, () => readdirSync(path))
      .flatMap((file) => (file.endsWith(ENDING) ? file.slice(0, -ENDING.length) : []))
      .filter((name) => isName(name))
      .sort();
  }

  /** @throws {CommandFailure} if there is no such context */
  existingFileOf(name: string): string {
    const path = this.fileOf(name);
    if (existsSync(path)) return path;
    const known = this.names().join(", ");
    const others = known === "" ? "add it with etcdx ctl context add" : `the contexts: ${known}`;
    throw badArguments(`no context is called ${name}; ${others}`);
  }

  /** @throws {CommandFailure} if the context is missing or unusable */
  read(name: string): Settings {
    return readSettings(this.existingFileOf(name), `context ${name}`);
  }

  /** @throws {CommandFailure} if its file is unreadable */
  current(): string | undefined {
    const path = this.#directory && this.#path("current-context");
    if (path === undefined || !isPresent(path)) return undefined;
    let name: string;
    try {
      name = readTextFile(path).trim();
    } catch (error) {
      throw badArguments(errorText(error));
    }
    if (isName(name)) return name;
    throw badArguments(
      `${path} must contain only the name of a context: run etcdx ctl context use`,
    );
  }

  /** Undefined also if its file is damaged, which must not hinder a repair. */
  currentIfIntact(): string | undefined {
    try {
      return this.current();
    } catch {
      return undefined;
    }
  }

  isCurrent(name: string): boolean {
    return name === this.currentIfIntact();
  }

  /** @param name undefined for none */
  use(name: string | undefined): void {
    const path = this.#path("current-context");
    if (name !== undefined) writePrivate(path, `${name}\n`);
    else attempt(`remove ${path}`, () => rmSync(path, { force: true }));
  }

  /** @throws {CommandFailure} for settings that `read` would reject; nothing is written then */
  save(name: string, settings: Settings): void {
    const [path, content] = [this.fileOf(name), settingsObject(settings)];
    settingsIn(path, content);
    writePrivate(path, `${JSON.stringify(content, undefined, 2)}\n`);
  }

  remove(name: string): void {
    const path = this.existingFileOf(name);
    attempt(`remove ${path}`, () => rmSync(path));
  }
}

/** Unlike `existsSync`, true for a link whose target is missing. */
function isPresent(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch {
    // An unusable home directory has no contexts.
    return false;
  }
}

/** Replaces a file atomically by one that only its owner can read. */
function writePrivate(path: string, text: string): void {
  let parent = dirname(path);
  while (!existsSync(parent) && parent !== dirname(parent)) parent = dirname(parent);
  // The user could neither read nor remove what root leaves in the home directory.
  if (process.getuid?.() === 0 && statSync(parent).uid !== 0)
    throw badArguments(`${parent} belongs to another user: run the command with sudo -H`);
  const part = `${path}.${process.pid}.part`;
  attempt(`write ${path}`, () => {
    mkdirSync(dirname(path), { recursive: true, mode: DIRECTORY_MODE });
    rmSync(part, { force: true });
    try {
      writeFileSync(part, text, { mode: FILE_MODE, flag: "wx", flush: true });
      renameSync(part, path);
    } finally {
      rmSync(part, { force: true });
    }
    syncPath(dirname(path));
  });
}

function attempt<T>(what: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new CommandFailure(ExitCode.io, `${what}: ${systemErrorText(cause)}`, { cause });
  }
}
