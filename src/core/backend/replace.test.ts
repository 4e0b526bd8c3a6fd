// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { mkdtempSync, readdirSync, readFileSync, readlinkSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { orLeftOut } from "../../../test/support/harness/left-out.ts";
import { type Backend, openLmdbBackend, openMemoryBackend } from "./index.ts";
import { MemoryDisk } from "./memory.ts";

const nothing = (): void => {};
const bytes = (text: string): Uint8Array => Buffer.from(text);

let directory = "";
let store = "";
let arrived = "";

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "replace-"));
  store = join(directory, "store");
  arrived = join(directory, "arrived");
});

afterEach(() => {
  rmSync(directory, { recursive: true });
});

function write(backend: Backend, name: string, count: number): void {
  for (let row = 0; row < count; row++) backend.put("auth", bytes(`${name}${row}`), bytes("v"));
  backend.setConsistentIndex(count, 1);
}

function namesIn(source: { scan: Backend["scan"] }): string[] {
  const names: string[] = [];
  source.scan("auth", new Uint8Array(0), undefined, (keys, start, end) => {
    names.push(Buffer.from(keys.subarray(start, end)).toString());
    return true;
  });
  return names;
}

/** A store that another member has sent, closed. */
async function prepareArrived(): Promise<void> {
  const other = await openLmdbBackend(arrived);
  write(other, "new", 3);
  await other.commit();
  await other.close();
}

function takeArrived(): Promise<Backend> {
  rmSync(store, { recursive: true });
  renameSync(arrived, store);
  return openLmdbBackend(store);
}

test("another store takes the place, and what waited for the old one is given up", async () => {
  await prepareArrived();
  const backend = await openLmdbBackend(store);
  write(backend, "old", 2);
  await backend.commit();
  write(backend, "lost", 5);
  const seen: number[] = [];
  await backend.replace(takeArrived, () => seen.push(namesIn(backend).length));
  expect(namesIn(backend)).toEqual(["new0", "new1", "new2"]);
  expect(seen).toEqual([3]);
  expect(backend.boundary).toEqual({ consistentIndex: 3, term: 1 });
  expect([backend.durable.consistentIndex, backend.pendingOperations]).toEqual([3, 0]);
  backend.put("auth", bytes("later"), bytes("v"));
  await backend.commit();
  await backend.defragment();
  await backend.close();
  const again = await openLmdbBackend(store);
  expect(namesIn(again)).toEqual(["later", "new0", "new1", "new2"]);
  await again.close();
});

/** The files of the test's directory that are deleted, and take space because this process has them open. */
function deletedOpenFiles(): string[] {
  const targets = readdirSync("/proc/self/fd").map((descriptor) => {
    try {
      return readlinkSync(`/proc/self/fd/${descriptor}`);
    } catch {
      // It was closed since the listing.
      return "";
    }
  });
  return targets.filter((path) => path.startsWith(directory) && path.endsWith(" (deleted)"));
}

test.runIf(orLeftOut(process.platform === "linux", "open files are listed in /proc")).each([
  ["defragmentation", (backend: Backend) => backend.defragment()],
  ["replacement", (backend: Backend) => backend.replace(takeArrived, nothing)],
])("a %s lasts until the old file is closed, unless a view keeps it open", async (_, change) => {
  const backend = await openLmdbBackend(store);
  for (const hasView of [false, true]) {
    await prepareArrived();
    const view = hasView ? backend.pin() : undefined;
    const changed = change(backend);
    expect(backend.isChangingFile).toBe(true);
    await changed;
    expect(backend.isChangingFile).toBe(!hasView);
    view?.close();
    while (backend.isChangingFile) await new Promise(setImmediate);
    expect(deletedOpenFiles()).toEqual([]);
  }
  await backend.close();
});

test("the old rows can be read until the new ones are there, and in a view for longer", async () => {
  await prepareArrived();
  const backend = await openLmdbBackend(store);
  write(backend, "old", 2);
  await backend.commit();
  const view = backend.pin();
  const opened = Promise.withResolvers<void>();
  const replaced = backend.replace(async () => {
    const next = await takeArrived();
    await opened.promise;
    return next;
  }, nothing);
  await new Promise(setImmediate);
  expect(namesIn(backend)).toEqual(["old0", "old1"]);
  opened.resolve();
  await replaced;
  expect(namesIn(backend)).toEqual(["new0", "new1", "new2"]);
  expect(namesIn(view)).toEqual(["old0", "old1"]);
  view.close();
  await backend.close();
});

test.each([
  ["commit", (backend: Backend) => backend.commit()],
  ["scrub", (backend: Backend) => backend.scrub()],
])("a late %s of the old store changes no file of the new one", async (_, work) => {
  await prepareArrived();
  const files = (of: string): Buffer[] =>
    ["checksums", "data.mdb"].map((name) => readFileSync(join(of, name)));
  const before = files(arrived);
  const backend = await openLmdbBackend(store);
  write(backend, "old", 2);
  await backend.replace(async () => {
    rmSync(store, { recursive: true });
    renameSync(arrived, store);
    await work(backend);
    expect(files(store).map((file, at) => before[at]?.equals(file))).toEqual([true, true]);
    return openLmdbBackend(store);
  }, nothing);
  await backend.close();
});

test("after a failed replacement, a waiting defragmentation leaves the new store alone", async () => {
  await prepareArrived();
  const backend = await openLmdbBackend(store);
  write(backend, "old", 2);
  await backend.commit();
  const replaced = backend.replace(async () => {
    await (await takeArrived()).close();
    throw new Error("no space");
  }, nothing);
  const defragmented = backend.defragment();
  await expect(replaced).rejects.toThrow("no space");
  await expect(defragmented).rejects.toThrow("the store is being replaced");
  await backend.close();
  const reopened = await openLmdbBackend(store);
  expect(namesIn(reopened)).toEqual(["new0", "new1", "new2"]);
  await reopened.close();
});

test("a defragmentation under way ends first, and one that is asked for meanwhile waits", async () => {
  await prepareArrived();
  const backend = await openLmdbBackend(store);
  write(backend, "old", 2000);
  await backend.commit();
  const steps: string[] = [];
  const first = backend.defragment().then(() => steps.push("defragmented"));
  const replaced = backend.replace(() => {
    steps.push("replaced");
    return takeArrived();
  }, nothing);
  await Promise.all([first, replaced, backend.defragment()]);
  expect(steps).toEqual(["defragmented", "replaced"]);
  expect(namesIn(backend)).toEqual(["new0", "new1", "new2"]);
  await backend.close();
});

test("a commit under way goes to the old store", async () => {
  const written = Promise.withResolvers<void>();
  const old = new MemoryDisk();
  const backend = openMemoryBackend(old, { beforeWrite: () => written.promise });
  write(backend, "old", 2);
  const committed = backend.commit();
  const next = openMemoryBackend(new MemoryDisk());
  write(next, "new", 1);
  await next.commit();
  const replaced = backend.replace(async () => next, nothing);
  written.resolve();
  await Promise.all([committed, replaced]);
  expect(namesIn(backend)).toEqual(["new0"]);
  expect(namesIn(openMemoryBackend(old))).toEqual(["old0", "old1"]);
});
