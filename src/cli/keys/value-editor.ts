// SPDX-License-Identifier: Apache-2.0

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type KVService, Compare_CompareTarget as Target } from "../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { decodeBytes } from "../../base/byte-text.ts";
import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import { errorText } from "../../base/error-text.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { isJson } from "../values/value-lines.ts";

export const BROKEN_JSON = "The value is no longer valid JSON.";

const NEWLINE = 0x0a;
const RETURN = 0x0d;
const BYTE_ORDER_MARK = Uint8Array.of(0xef, 0xbb, 0xbf);

/** The key to edit, and how the new value is written. */
export interface Editing {
  readonly key: Uint8Array;
  /** Undefined for a new key. */
  readonly before: KeyValue | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Whether to write a value that is no longer JSON. */
  readonly acceptsBrokenJson: () => boolean;
  /** Runs a transaction, and tells whether its condition held. */
  readonly write: (request: Parameters<typeof KVService.txn.request.encode>[0]) => Promise<boolean>;
}

/**
 * Opens a value in the user's editor, and writes it unless the key was changed meanwhile; returns
 * whether there was anything to write.
 * @throws {Error} if the editor or the write fails; edits are kept in a file, which it names
 */
export async function editValue(editing: Editing): Promise<boolean> {
  const { key, before, environment, write, acceptsBrokenJson } = editing;
  const old = before?.value ?? EMPTY_BYTES;
  const folder = mkdtempSync(join(tmpdir(), "etcdx-edit-"));
  const file = join(folder, `value${/^\s*[[{]/.test(decodeBytes(old)) ? ".json" : ".txt"}`);
  writeFileSync(file, old, { mode: FILE_MODE });
  let isKept = false;
  try {
    await runEditor(environment, file);
    const value = withoutAdditions(readFileSync(file), old);
    if (equalBytes(value, old)) return false;
    isKept = true;
    if (isJson(decodeBytes(old)) && !isJson(decodeBytes(value)) && !acceptsBrokenJson())
      throw new Error("not saved: the value is no longer valid JSON, which only put accepts");
    if (!(await write(writing(key, value, before)))) {
      throw new Error("not saved: the key was changed by another client");
    }
    isKept = false;
    return true;
  } catch (cause) {
    if (!isKept) throw cause;
    throw new Error(`${errorText(cause)}; your edits are in ${file}`, { cause });
  } finally {
    if (!isKept) rmSync(folder, { recursive: true, force: true });
  }
}

/** A write on the condition that the key is unchanged; it keeps the key's lease. */
function writing(
  key: Uint8Array,
  value: Uint8Array,
  before: KeyValue | undefined,
): Parameters<typeof KVService.txn.request.encode>[0] {
  const unchanged = { key, target: Target.MOD, modRevision: before?.modRevision ?? 0 };
  const put = { key, value, ignoreLease: before !== undefined };
  return { compare: [unchanged], success: [{ requestPut: put }] };
}

/** Removes the byte order mark and the final line break, LF or CRLF, that an editor has added. */
function withoutAdditions(saved: Buffer, old: Uint8Array): Uint8Array {
  const hasMark = (bytes: Uint8Array): boolean => equalBytes(bytes.subarray(0, 3), BYTE_ORDER_MARK);
  const value = hasMark(saved) && !hasMark(old) ? saved.subarray(3) : saved;
  if (value.at(-1) !== NEWLINE || old.at(-1) === NEWLINE) return value;
  const isOwnReturn = old.at(-1) === RETURN && value.at(-3) !== RETURN;
  return value.subarray(0, value.at(-2) === RETURN && !isOwnReturn ? -2 : -1);
}

/** @throws {Error} if there is no editor, or if it fails */
async function runEditor(environment: Editing["environment"], file: string): Promise<void> {
  const isWindows = process.platform === "win32";
  const editor = environment["VISUAL"] || environment["EDITOR"] || (isWindows ? "notepad" : "vi");
  // The editor handles interrupts: the terminal sends them to both processes.
  const ignore = (): void => {};
  process.on("SIGINT", ignore);
  try {
    // The variable may contain flags, as in `code --wait`.
    const child = isWindows
      ? spawn(`${editor} "${file}"`, { shell: true, stdio: "inherit" })
      : spawn("sh", ["-c", `${editor} "$1"`, "sh", file], { stdio: "inherit" });
    const [code] = await once(child, "exit");
    if (code === 0) return;
    const text = `editor \`${editor}\` failed, nothing was saved; set EDITOR to use another one`;
    throw new Error(text);
  } finally {
    process.off("SIGINT", ignore);
  }
}
