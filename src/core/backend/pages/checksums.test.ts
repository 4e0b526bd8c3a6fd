// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import {
  closeSync,
  constants,
  cpSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { open as openFile } from "node:fs/promises";
import { join } from "node:path";
import { open } from "lmdb";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { SeededRandom } from "../../../../test/support/harness/seeded-random.ts";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { isThorough, sampleOf } from "../../../../test/support/harness/thorough.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import type { Backend, SharedState } from "../backend.ts";
import { OperationLog } from "../buffer/operation-log.ts";
import { CorruptionError } from "../corruption.ts";
import { LmdbEnvironment } from "../lmdb/environment.ts";
import { openLmdbBackend } from "../lmdb/lmdb-backend.ts";
import { readOnlyBackend } from "../lmdb/view.ts";
import { TABLE_NUMBERS } from "../tables.ts";
import { PageChecksums } from "./checksums.ts";
import {
  CHECKSUM_FILE,
  DATA_FILE,
  META_FLAGS,
  META_MAIN_TABLE,
  META_NOT_FLUSHED,
  META_TRANSACTION,
  PAGE_BYTES,
  TABLE_ROOT,
} from "./format.ts";
import { descriptorBytes, LeafReader } from "./leaves.ts";
import { newestMeta } from "./meta.ts";
import { PageSnapshot } from "./page-snapshot.ts";
import { PageScrub } from "./scrub.ts";
import { LmdbState } from "./state.ts";
import { readStore, returnToChecksums, storedState } from "./stored-state.ts";

const disk = new NodeDisk();
const START = new Uint8Array(0);
const COMMIT_THEN_FLUSH: number = 0x10002;
const keyOf = (number: number): Buffer => Buffer.from(`key ${1000 + number}`);

async function fill(backend: Backend, value: string, count = 300): Promise<void> {
  for (let at = 0; at < count; at++) {
    backend.put("auth", keyOf(at), Buffer.from(value.repeat(at % 100 === 7 ? 2000 : 20)));
  }
  await backend.commit();
}

async function using<T>(store: string, use: (backend: Backend) => T | Promise<T>): Promise<T> {
  const backend = await openLmdbBackend(store);
  try {
    return await use(backend);
  } finally {
    await backend.close();
  }
}

async function filled(...values: string[]): Promise<string> {
  const store = join(tempDir(), "store");
  await using(store, async (backend) => {
    for (const value of values) await fill(backend, value);
  });
  return store;
}

function rowsOf(backend: Backend): string[] {
  const rows: string[] = [];
  backend.forEach("auth", (key, value) => rows.push(Buffer.concat([key, value]).toString()));
  return rows;
}

function withFile<T>(store: string, use: (file: ReturnType<NodeDisk["open"]>) => T): T {
  const file = disk.open(join(store, DATA_FILE), "write");
  try {
    return use(file);
  } finally {
    file.close();
  }
}

function problemsOf(store: string): string[] {
  const problems: string[] = [];
  try {
    withFile(store, (file) => readStore(file).check((problem) => problems.push(problem)));
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    problems.push(error.message);
  }
  return problems;
}

function flip(path: string, position: number): void {
  const file = disk.open(path, "write");
  file.write(Uint8Array.of((file.read(position, 1)[0] as number) ^ 1), position);
  file.close();
}

/** Flips a bit of the value after this key. */
function flipValue(store: string, number: number, value: string): void {
  const path = join(store, DATA_FILE);
  const row = Buffer.concat([keyOf(number), Buffer.from(value)]);
  flip(path, readFileSync(path).indexOf(row) + row.length);
}

async function scrubAll(backend: Backend): Promise<void> {
  while (!(await backend.scrub()).isDone);
}

const hasChecksums = (store: string): boolean =>
  withFile(store, (file) => storedState(file).checksums?.isComplete === true);

/** Commits as a release without checksums does. */
async function foreignCommits(store: string, count: number): Promise<void> {
  const root = open({ path: store, noSubdir: false, maxDbs: 32, safeRestore: true } as never);
  const rows = root.openDB({ name: "auth", encoding: "binary", keyEncoding: "binary" });
  for (let at = 0; at < count; at++) {
    root.transactionSync(() => rows.putSync(keyOf(at), Buffer.from("foreign")), COMMIT_THEN_FLUSH);
  }
  await root.close();
}

test("every page in use has its checksum, after any transaction and a defragmentation", async () => {
  const random = new SeededRandom(1);
  const store = tempDir();
  await using(store, async (backend) => {
    for (let round = 0; round < 24; round++) {
      // The tree grows by two levels, and then shrinks to nothing.
      const deletes = round < 12 ? 10 : 95;
      for (let row = 0; row < 250; row++) {
        const number = round < 22 ? random.intBelow(500) : row + 250 * (round - 22);
        const key = Buffer.from(String(number).padEnd(400));
        const size = random.intBelow(random.chance(3) ? 20_000 : 300);
        if (round >= 22 || random.chance(deletes)) backend.delete("auth", key);
        else backend.put("auth", key, Buffer.alloc(size, round));
      }
      await Promise.all([round === 9 ? backend.defragment() : undefined, backend.commit()]);
      expect([hasChecksums(store), problemsOf(store)]).toEqual([true, []]);
    }
    expect(rowsOf(backend)).toEqual([]);
  });
});

test("no corruption of a page in use passes the check or changes what is read", async () => {
  const random = new SeededRandom(2);
  const store = await filled("first", "again", "third", "other");
  const path = join(store, DATA_FILE);
  const earlier = readFileSync(path);
  const rows = await using(store, async (backend) => {
    for (const value of ["fifth", "sixth", "final"]) await fill(backend, value);
    return rowsOf(backend);
  });
  const intact = readFileSync(path);
  const used = withFile(store, (file) => readStore(file).usedPages());
  const pageOf = (bytes: Buffer, page: number): Buffer =>
    Buffer.from(bytes.subarray(page * PAGE_BYTES, (page + 1) * PAGE_BYTES));
  let stalePages = 0;
  for (let page = used.indexOf(1); page >= 0; page = used.indexOf(1, page + 1)) {
    const right = pageOf(intact, page);
    const flipped = Buffer.from(right);
    const at = random.intBelow(random.chance(50) ? 40 : PAGE_BYTES);
    flipped[at] = (flipped[at] as number) ^ (1 << random.intBelow(8));
    const stale = pageOf(earlier, page);
    const isStale = stale.length > 0 && !stale.equals(right);
    if (isStale) stalePages++;
    if (!isThorough && page % 4 !== 0) continue;
    for (const wrong of [flipped, isStale ? stale : Buffer.alloc(PAGE_BYTES)]) {
      withFile(store, (file) => file.write(wrong, page * PAGE_BYTES));
      expect(problemsOf(store).join()).toContain(`page ${page}: does not match its checksum`);
      try {
        expect(withFile(store, (file) => rowsOf(readOnlyBackend(file)))).toEqual(rows);
      } catch (error) {
        if (!(error instanceof CorruptionError)) throw error;
      }
    }
    withFile(store, (file) => file.write(right, page * PAGE_BYTES));
  }
  expect(stalePages).toBeGreaterThan(10);
});

describe("corruption while the store is open", () => {
  const removeRange = (backend: Backend, store: string): Promise<unknown> => {
    const bytes = readFileSync(join(store, DATA_FILE));
    const start = Math.floor(bytes.indexOf(`${keyOf(150)}f`) / PAGE_BYTES) * PAGE_BYTES;
    const leaf = bytes.subarray(start, start + PAGE_BYTES);
    // No key is in the corrupted leaf, but the one before it takes rows from there when it empties.
    for (let at = 0; !leaf.includes(keyOf(at)); at++) backend.delete("auth", keyOf(at));
    return backend.commit();
  };
  test.each<[string, (backend: Backend, store: string) => unknown]>([
    ["a commit", (backend) => fill(backend, "later")],
    ["a commit that deletes", removeRange],
  ])("is found by %s, reported once, and never gets a checksum", async (_name, action) => {
    const store = await filled("first");
    await using(store, async (backend) => {
      const reported: CorruptionError[] = [];
      backend.onCorruption((corruption) => reported.push(corruption));
      flipValue(store, 150, "first");
      await expect(async () => action(backend, store)).rejects.toThrow(
        "does not match its checksum",
      );
      expect(() => backend.get("meta", keyOf(1))).toThrow(CorruptionError);
      backend.put("lease", keyOf(1), keyOf(1));
      await expect(backend.commit()).rejects.toThrow(CorruptionError);
      expect(reported.map(({ isDerived }) => isDerived)).toEqual([false]);
    });
    expect(problemsOf(store)).toEqual([expect.stringMatching(/^table auth: .* its checksum$/)]);
  });

  const correctIn = (backend: Backend): number[] => {
    const pages: number[] = [];
    backend.correctBits({ isAllowed: () => true, corrected: (page) => pages.push(page) });
    return pages;
  };
  const removeUpTo = (backend: Backend): Promise<unknown> => {
    for (let at = 0; at < 150; at++) backend.delete("auth", keyOf(at));
    return backend.commit();
  };
  test.each<[string, (backend: Backend) => Promise<unknown>]>([
    ["the scrubber", scrubAll],
    ["a commit that has already copied the page", removeUpTo],
  ])("is corrected if it is one bit that %s meets", async (_name, action) => {
    const store = await filled("first");
    await using(store, async (backend) => {
      const corrected = correctIn(backend);
      flipValue(store, 150, "first");
      await action(backend);
      await Promise.all([backend.put("lease", keyOf(1), keyOf(1)), backend.commit()]);
      expect([corrected.length, backend.finding]).toEqual([1, undefined]);
      expect(rowsOf(backend)).toContain(`${keyOf(150)}${"first".repeat(20)}`);
    });
    expect(problemsOf(store)).toEqual([]);
    expect(withFile(store, (file) => readStore(file).accountForPages().errors)).toEqual([]);
  });

  test("is no finding if a commit corrects the bit that a reader has found too", async () => {
    const store = await filled("first");
    await using(store, async (backend) => {
      const corrected = correctIn(backend);
      flipValue(store, 150, "first");
      backend.put("auth", keyOf(150), keyOf(1));
      await Promise.all([scrubAll(backend), backend.commit()]);
      expect([corrected.length, backend.finding]).toEqual([1, undefined]);
    });
  });

  test("fails a commit if the bit is stuck", async () => {
    const store = await filled("first");
    const handle = await openFile(join(store, DATA_FILE));
    const write = vi.spyOn(Object.getPrototypeOf(handle), "write").mockResolvedValueOnce({});
    onTestFinished(() => write.mockRestore());
    await handle.close();
    await using(store, async (backend) => {
      const corrected = correctIn(backend);
      flipValue(store, 150, "first");
      backend.put("auth", keyOf(150), keyOf(1));
      await expect(backend.commit()).rejects.toThrow("does not match its checksum");
      expect(corrected).toEqual([]);
    });
  });

  test("is not corrected after a commit has copied it, or if it is two bits", async () => {
    const store = await filled("first");
    await using(store, async (backend) => {
      const corrected = correctIn(backend);
      flipValue(store, 150, "first");
      await expect(removeRange(backend, store)).rejects.toThrow("does not match its checksum");
      expect(corrected).toEqual([]);
    });
    flipValue(store, 150, "firs");
    await using(store, async (backend) => {
      const corrected = correctIn(backend);
      await expect(scrubAll(backend)).rejects.toThrow("does not match its checksum");
      expect([corrected, backend.finding?.table]).toEqual([[], "auth"]);
    });
  });

  test.each([
    ["its middle", 100],
    ["the transaction in its header", -9],
    ["the page number in its header", -24],
  ])("in a large value, in %s, is a finding until the value is deleted", async (_name, offset) => {
    const store = await filled("first");
    const path = join(store, DATA_FILE);
    await using(store, async (backend) => {
      flip(path, readFileSync(path).indexOf("first".repeat(2000)) + offset);
      await expect(scrubAll(backend)).rejects.toThrow("table auth: a large value: page");
      backend.delete("auth", keyOf(7));
      expect(backend.finding?.isInValue).toBe(true);
      await backend.commit();
      expect(backend.finding).toBeUndefined();
    });
    expect(problemsOf(store)).toEqual([]);
    expect(withFile(store, (file) => readStore(file).accountForPages().errors)).toEqual([]);
  });

  test("of a leaf is kept in preference to that of a large value before it", async () => {
    const store = await filled("first");
    const path = join(store, DATA_FILE);
    await using(store, async (backend) => {
      flip(path, readFileSync(path).indexOf("first".repeat(2000)) + 100);
      flipValue(store, 150, "first");
      for (const at of [7, 150, 7]) expect(() => backend.get("auth", keyOf(at))).toThrow();
      expect(backend.finding?.isInValue).toBe(false);
    });
    expect(problemsOf(store)).toEqual([expect.stringMatching(/^table auth: page /)]);
  });

  test.each<[string, (backend: Backend) => unknown]>([
    ["a defragmentation", (backend) => backend.defragment()],
    ["the scrubber", scrubAll],
    ["a lookup", (backend) => backend.get("auth", keyOf(150))],
    ["a scan", rowsOf],
    ["a count", (backend) => backend.count("auth", START, undefined)],
  ])("is a finding if %s meets it, and the store continues", async (_name, action) => {
    const store = await filled("first");
    await using(store, async (backend) => {
      flipValue(store, 150, "first");
      await expect(async () => action(backend)).rejects.toThrow("does not match its checksum");
      expect(backend.finding?.message).toContain("does not match its checksum");
      await fill(backend, "later", 3);
      expect(Buffer.from(backend.get("auth", keyOf(1)) ?? []).toString()).toContain("later");
      expect(() => backend.get("auth", keyOf(150))).toThrow(CorruptionError);
    });
  });

  test("fails a page snapshot", async () => {
    const store = await filled("first");
    await using(store, async (backend) => {
      flipValue(store, 150, "first");
      const view = backend.pin();
      const read = (): unknown => {
        const snapshot = new PageSnapshot(view.shared as SharedState);
        return snapshot.read(new Uint8Array(snapshot.sizeBytes));
      };
      expect(read).toThrow("does not match its checksum");
      view.close();
    });
  });
});

test("a pass ends although each step is followed by more rows than it has read", async () => {
  await using(tempDir(), async (backend) => {
    let rows = 0;
    const grow = async (): Promise<void> => {
      for (let at = 0; at < 1100; at++, rows++) {
        backend.put("auth", Buffer.from(`appended ${1e6 + rows}`), Buffer.alloc(3000));
        // Before the last key, and so ahead of the pass.
        backend.put("lease", Buffer.from(`inserted ${1e6 + rows}`), Buffer.alloc(1900));
      }
      backend.put("lease", Buffer.from("last"), Buffer.alloc(1));
      await backend.commit();
    };
    await grow();
    const pagesBefore = backend.sizeBytes() / PAGE_BYTES;
    let [pages, steps] = [0, 0];
    for (let isDone = false; !isDone; steps++) {
      const step = await backend.scrub();
      [pages, isDone] = [pages + step.pages, step.isDone];
      if (steps < 3) await grow();
    }
    expect(steps).toBeGreaterThan(1);
    // Each step reads its path from the root again.
    expect(pages).toBeLessThan(pagesBefore + 100 + 5 * steps);
  });
});

test("a page that the disk cannot read is reported with file and remedy, and is no corruption", () => {
  const directory = tempDir();
  const descriptor = openSync(directory, "r");
  const read = () => descriptorBytes(descriptor, "/data.mdb").read(3 * PAGE_BYTES, PAGE_BYTES);
  expect(read).toThrow(/^cannot read page 3 of the store \/data.mdb \(EISDIR.*--salvage$/);
  expect(read).not.toThrow(CorruptionError);
  closeSync(descriptor);
});

test("corruption between the check of a page and its copy fails the commit", async () => {
  const store = await filled("first");
  const environment = new LmdbEnvironment(store, returnToChecksums(store));
  const log = new OperationLog();
  log.finishPut(log.valueStart(log.beginPut(TABLE_NUMBERS.auth, keyOf(150), 0)));
  const corrupt = (table: number): boolean => {
    environment.keeper.verifyPath(table, keyOf(150));
    flipValue(store, 150, "first");
    return true;
  };
  expect(() => environment.write(log.chunks(), corrupt)).toThrow("does not match its checksum");
  await environment.close();
});

describe("a start", () => {
  test("discards a commit whose checksums were not saved", async () => {
    const store = await filled("first", "again");
    const saved = readFileSync(join(store, CHECKSUM_FILE));
    const rows = await using(store, async (backend) => {
      const before = rowsOf(backend);
      await fill(backend, "third");
      return before;
    });
    writeFileSync(join(store, CHECKSUM_FILE), saved);
    flipValue(store, 150, "third");
    expect(withFile(store, (file) => rowsOf(readOnlyBackend(file)))).toEqual(rows);
    await using(store, async (backend) => {
      expect([backend.hasAllChecksums, rowsOf(backend)]).toEqual([true, rows]);
      await fill(backend, "other");
    });
    expect([hasChecksums(store), problemsOf(store)]).toEqual([true, []]);
  });

  test.each([1, 2])(
    "keeps %i commits of an earlier release, and computes new checksums",
    async (count) => {
      const store = await filled("first");
      await foreignCommits(store, count);
      await using(store, async (backend) => {
        expect(backend.hasAllChecksums).toBe(false);
        expect(rowsOf(backend)[count - 1]).toContain("foreign");
        await backend.scrub();
        await fill(backend, "later", 20);
        await scrubAll(backend);
      });
      expect([hasChecksums(store), problemsOf(store)]).toEqual([true, []]);
    },
  );

  test("keeps all commits whichever part of the checksum file is corrupted", async () => {
    const store = await filled("first", "again", "third");
    const path = join(store, CHECKSUM_FILE);
    const rows = withFile(store, (file) => rowsOf(readOnlyBackend(file)));
    const intact = readFileSync(path);
    const end = intact.findLastIndex((byte) => byte !== 0);
    const positions = [0, 4, 8, end, ...[0, 1, 2, 3, 4, 5, 6].map((at) => end - 100 * at - 1)];
    for (const position of sampleOf(positions, 3)) {
      for (const corrupt of [
        () => flip(path, position),
        () => writeFileSync(path, intact.subarray(0, position)),
      ]) {
        writeFileSync(path, intact);
        corrupt();
        expect([hasChecksums(store), problemsOf(store)]).toEqual([false, []]);
      }
    }
    await using(store, async (backend) => {
      expect(rowsOf(backend)).toEqual(rows);
      await scrubAll(backend);
    });
    expect(hasChecksums(store)).toBe(true);
  });

  test.each(sampleOf([0, PAGE_BYTES / 2, PAGE_BYTES], 2))(
    "repairs the meta at offset %i",
    async (offset) => {
      const store = await filled("first", "again");
      const rows = withFile(store, (file) => rowsOf(readOnlyBackend(file)));
      for (const field of sampleOf([META_MAIN_TABLE + TABLE_ROOT, META_TRANSACTION], 2)) {
        const copy = join(tempDir(), "copy");
        cpSync(store, copy, { recursive: true });
        flip(join(copy, DATA_FILE), offset + field);
        await using(copy, async (backend) => {
          expect([backend.hasAllChecksums, rowsOf(backend)]).toEqual([true, rows]);
          await fill(backend, "third", 5);
        });
      }
    },
  );

  const zeroings: [string, number, number, boolean][] = [
    ["a sector of page 0", 0, 512, true],
    ["page 0", 0, PAGE_BYTES, true],
    ["page 1", PAGE_BYTES, PAGE_BYTES, true],
    ["both pages", 0, 2 * PAGE_BYTES, true],
    ["a sector of page 0, without checksums", 0, 512, false],
    ["page 1, without checksums", PAGE_BYTES, PAGE_BYTES, false],
  ];
  test.each(sampleOf(zeroings, 2))(
    "loses nothing with %s zeroed",
    async (_name, offset, length, keepsChecksums) => {
      // The number of the last transaction determines which page has it.
      for (const values of sampleOf([["first"], ["first", "again"]], 2)) {
        const store = await filled(...values);
        const rows = withFile(store, (file) => rowsOf(readOnlyBackend(file)));
        withFile(store, (file) => file.write(new Uint8Array(length), offset));
        if (!keepsChecksums) rmSync(join(store, CHECKSUM_FILE));
        expect(problemsOf(store)).toEqual([]);
        await using(store, async (backend) => {
          expect([backend.hasAllChecksums, rowsOf(backend)]).toEqual([keepsChecksums, rows]);
          await fill(backend, "third", 5);
        });
        expect(problemsOf(store)).toEqual([]);
      }
    },
  );

  test("takes the state of a stale page 0 from the checksums, but accepts an older copy of the whole file", async () => {
    const store = await filled("first");
    const older = readFileSync(join(store, DATA_FILE));
    await using(store, async (backend) => {
      for (const value of ["again", "third", "other", "fifth"]) await fill(backend, value);
    });
    withFile(store, (file) => {
      file.write(older.subarray(0, PAGE_BYTES), 0);
      expect(rowsOf(readOnlyBackend(file))[0]).toContain("fifth");
    });
    writeFileSync(join(store, DATA_FILE), older);
    expect((await using(store, rowsOf))[0]).toContain("first");
  });

  test("accepts a data file that was copied during a commit, before its checksums", async () => {
    const store = await filled("first");
    const path = join(store, DATA_FILE);
    const mark = readFileSync(path).subarray(PAGE_BYTES / 2, PAGE_BYTES);
    await using(store, (backend) => fill(backend, "again"));
    const copied = readFileSync(path);
    copied.set(mark, PAGE_BYTES / 2);
    copied.writeUInt16LE(
      ...withFile(store, (file) => {
        const at = newestMeta(file).offset + META_FLAGS;
        return [copied.readUInt16LE(at) | META_NOT_FLUSHED, at] as const;
      }),
    );
    await using(store, async (backend) => {
      for (const value of ["third", "other"]) await fill(backend, value);
    });
    writeFileSync(path, copied);
    expect((await using(store, rowsOf))[0]).toContain("first");
  });

  test("finishes a defragmentation that has renamed only the data file", async () => {
    const store = await filled("first");
    const copy = `${store}.compacting`;
    const stale = readFileSync(join(store, CHECKSUM_FILE));
    await using(store, (backend) => backend.defragment());
    mkdirSync(copy);
    renameSync(join(store, CHECKSUM_FILE), join(copy, CHECKSUM_FILE));
    writeFileSync(join(store, CHECKSUM_FILE), stale);
    expect(await using(store, (backend) => backend.hasAllChecksums)).toBe(true);
  });
});

test("a pass rewrites a page that is corrupted on the disk but intact in the page cache", async ({
  skip,
}) => {
  const store = await filled("first");
  const path = join(store, DATA_FILE);
  try {
    closeSync(openSync(path, constants.O_DIRECT));
  } catch {
    skip("the file system has no O_DIRECT");
  }
  const cache = join(tempDir(), "cache");
  cpSync(store, cache, { recursive: true });
  const pass = (): number[] =>
    withFile(cache, (file) => {
      const { meta, checksums = new PageChecksums() } = storedState(file);
      const state = new LmdbState(new LeafReader(file, checksums, 0), meta);
      const scrub = new PageScrub(file, checksums);
      const steps = [scrub.step(store, state)];
      while (steps.at(-1)?.isDone === false) steps.push(scrub.step(store, state));
      return steps.flatMap(({ rewritten = [] }) => rewritten);
    });
  flipValue(store, 150, "first");
  expect([pass().length, pass().length, problemsOf(store)]).toEqual([1, 0, []]);
  for (const copy of [store, cache]) flipValue(copy, 150, "first");
  expect(pass).toThrow("does not match its checksum");
});

test("a pass that computes checksums reaches all pages, whatever is written between its steps", async () => {
  const random = new SeededRandom(3);
  const store = tempDir();
  const put = (backend: Backend, number: number): void =>
    backend.put("auth", keyOf(number), Buffer.alloc(random.chance(20) ? 30_000 : 900));
  await using(store, async (backend) => {
    for (let at = 0; at < 2000; at++) put(backend, at);
    await backend.commit();
  });
  rmSync(join(store, CHECKSUM_FILE));
  await using(store, async (backend) => {
    let steps = 1;
    for (; !(await backend.scrub()).isDone; steps++) {
      for (let row = 0; row < 40; row++) put(backend, random.intBelow(2500));
      for (let row = 0; row < 200; row++) backend.delete("auth", keyOf(random.intBelow(2500)));
      await backend.commit();
    }
    expect(steps).toBeGreaterThan(2);
  });
  expect([hasChecksums(store), problemsOf(store)]).toEqual([true, []]);
});
