// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { open } from "lmdb";
import { expect, test } from "vitest";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import { CorruptionError } from "../corruption.ts";
import { type Backend, markStore, openLmdbBackend } from "../index.ts";
import { META_FLAGS, META_NOT_FLUSHED, META_TRANSACTION } from "./format.ts";

const PAGE_BYTES = 4096;
const NOTE = PAGE_BYTES / 2;
const disk = new NodeDisk();

/** A store whose last of three commits has put 3 into `meta/a`. */
async function storedThrice(directory: string): Promise<string> {
  const backend = await openLmdbBackend(directory);
  for (const value of ["1", "2", "3"]) {
    backend.put("meta", Buffer.from("a"), Buffer.from(value));
    backend.setConsistentIndex(Number(value), 1);
    await backend.commit();
  }
  await backend.close();
  return join(directory, "data.mdb");
}

/** Removes the mark and, like LMDB, flags the last transaction as not synced. */
function forgetSync(path: string, change: (bytes: Buffer) => void = () => {}): void {
  const bytes = readFileSync(path);
  bytes.fill(0, NOTE, NOTE + META_TRANSACTION + 16);
  const newest = [0, PAGE_BYTES].toSorted(
    (a, b) => transactionAt(bytes, b) - transactionAt(bytes, a),
  );
  const flags = (newest[0] ?? 0) + META_FLAGS;
  bytes.writeUInt16LE(bytes.readUInt16LE(flags) | META_NOT_FLUSHED, flags);
  change(bytes);
  writeFileSync(path, bytes);
}

function transactionAt(bytes: Buffer, place: number): number {
  return Number(bytes.readBigInt64LE(place + META_TRANSACTION));
}

/** The state known to be on disk. */
function noted(path: string): number {
  return transactionAt(readFileSync(path), NOTE);
}

const storedValue = (backend: Backend): string =>
  Buffer.from(backend.getCopy("meta", Buffer.from("a")) ?? []).toString();

/** Opens the store; returns its contents after another commit. */
async function goOn(directory: string): Promise<string> {
  const backend = await openLmdbBackend(directory);
  const found = storedValue(backend);
  backend.put("meta", Buffer.from("a"), Buffer.from("next"));
  await backend.commit();
  await backend.close();
  return found;
}

test("a store that was never synced keeps its last commit and is synced from then on", async () => {
  const directory = tempDir();
  const path = await storedThrice(directory);
  const transaction = noted(path);
  expect(markStore(disk, path)).toBe(false);
  forgetSync(path);
  expect(markStore(disk, path)).toBe(true);
  expect(noted(path)).toBe(transaction);
  expect(markStore(disk, path)).toBe(false);
  expect(await goOn(directory)).toBe("3");
  expect(noted(path)).toBeGreaterThan(transaction);
});

/** The file of a process that ended while LMDB synced the very first transaction. */
async function interruptedFirst(directory: string): Promise<string> {
  const made = open({ path: directory, noSubdir: false, pageSize: PAGE_BYTES });
  made.openDB({ name: "layout" });
  await made.close();
  const path = join(directory, "data.mdb");
  expect(transactionAt(readFileSync(path), PAGE_BYTES)).toBe(1);
  forgetSync(path);
  return path;
}

test("a store that was interrupted at its first sync is synced from then on", async () => {
  const directory = tempDir();
  const path = await interruptedFirst(directory);
  expect(markStore(disk, path)).toBe(true);
  expect(await goOn(directory)).toBe("");
  expect(noted(path)).toBeGreaterThan(1);
  expect(await goOn(directory)).toBe("next");
});

test("a store whose transactions have wrapped below zero keeps what it has, and is synced", async () => {
  const directory = tempDir();
  const path = await interruptedFirst(directory);
  // Without a mark, this is LMDB's result.
  expect(await goOn(directory)).toBe("");
  expect(noted(path)).toBe(0);
  expect(markStore(disk, path)).toBe(true);
  expect(await goOn(directory)).toBe("next");
  expect(noted(path)).toBeGreaterThan(1);
  expect(markStore(disk, path)).toBe(false);
});

test("of a last state that did not reach the disk the one before counts", async () => {
  const directory = tempDir();
  const path = await storedThrice(directory);
  let isOlderWhole = true;
  forgetSync(path, (bytes) => {
    const newest = transactionAt(bytes, 0) > transactionAt(bytes, PAGE_BYTES) ? 0 : PAGE_BYTES;
    // The root of the list of tables, which each commit rewrites.
    const root = Number(bytes.readBigUInt64LE(newest + 96 + 40));
    bytes.fill(0, root * PAGE_BYTES, (root + 1) * PAGE_BYTES);
    isOlderWhole = Number(bytes.readBigUInt64LE(PAGE_BYTES - newest + 96 + 40)) !== root;
  });
  expect(isOlderWhole).toBe(true);
  expect(markStore(disk, path)).toBe(true);
  expect(await goOn(directory)).toBe("2");
});

test("a store of which no state is whole is refused as it is", async () => {
  const path = await storedThrice(tempDir());
  forgetSync(path, (bytes) => bytes.fill(0, 2 * PAGE_BYTES));
  const before = readFileSync(path);
  expect(() => markStore(disk, path)).toThrow(CorruptionError);
  expect(readFileSync(path).equals(before)).toBe(true);
});
