// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { isThorough, sampleOf } from "../../../test/support/harness/thorough.ts";
import { Compare_CompareTarget, TxnRequest } from "../../api/gen/etcdserverpb.ts";
import { AUTH_KEYS } from "../../api/storage-schema.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { writeRequest } from "../../core/apply/index.ts";
import { openLmdbBackend, readOnlyBackend, readStore } from "../../core/backend/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { type Entry, EntryType } from "../../core/raft/index.ts";
import { readRuns, Wal } from "../../core/wal/index.ts";
import { replayRuns } from "../../member/conversion/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { type KeySpan, type Losses, lossLines } from "./losses.ts";
import { LostKeys } from "./lost-keys.ts";
import { salvageStore } from "./salvage-store.ts";

const disk = new NodeDisk({ neverSyncs: true });
const PAGE = 4096;
const STEPS = 300;
const NONE = new Uint8Array(0);
const ALL: Uint8Array = Uint8Array.of(0);
const VALUE_BYTES = [10, 100, 300, 300, 1500, 5000];
const ROOT = { username: "root", authRevision: 1 };

function entryOf(index: number, txn: Parameters<typeof TxnRequest.encode>[0]): Entry {
  const writer = new WireWriter();
  writeRequest(writer, "txn", TxnRequest.encode(txn), { low: index, high: 0 }, ROOT);
  return { type: EntryType.normal, term: 2, index, data: writer.copy() };
}

function pairsOf(store: MvccStore, from = ALL, to = ALL) {
  const found = store.range(from, to, { revision: 0, limit: 0 });
  return new Map(
    (found.kind === "ok" ? found.kvs : []).map(({ key, bytes, modRevision }) => [
      Buffer.from(key).toString(),
      { text: Buffer.from(bytes).toString("latin1"), revision: modRevision },
    ]),
  );
}

/** A store with a compaction, and its WAL. After a crash, its index lacks the last third of the rows. */
async function member(hasCrashed: boolean) {
  const random = new SeededRandom(1);
  const folder = tempDir();
  const [live, directory] = [join(folder, "live"), join(folder, "store")];
  const backend = await openLmdbBackend(live);
  const store = new MvccStore(backend);
  const wal = Wal.create(disk, join(folder, "wal"), Uint8Array.of(8, 1));
  const entries: Entry[] = [];
  const written = new Set<string>();
  backend.put("auth", AUTH_KEYS.enabled, Uint8Array.of(1));
  backend.put("authUsers", Buffer.from("root"), Buffer.from("\n\x04root\x1a\x04root"));
  for (let step = 1; step <= STEPS; step++) {
    const key = Buffer.from(`key${random.intBelow(90)}`);
    const value = Buffer.alloc(random.pick(VALUE_BYTES), `${step},`);
    const txn = store.write();
    const isDelete = random.chance(15);
    if (isDelete) txn.deleteRange(key, NONE);
    else txn.put(key, value, 0n);
    txn.end();
    for (const { text } of pairsOf(store, key, NONE).values()) written.add(text);
    // The put of another value is in the branch that has not run.
    const success = [isDelete ? { requestDeleteRange: { key } } : { requestPut: { key, value } }];
    const failure = [{ requestPut: { key, value: Buffer.alloc(value.length, "x") } }];
    entries.push(entryOf(step, { success, failure }));
    backend.setConsistentIndex(entries.length, 2);
    if (step !== 200) continue;
    store.compact(100);
    backend.wantIndex();
    await backend.commit();
    while (store.isCompacting) store.compactStep({ maxOperations: 1000 });
  }
  wal.append({ term: 2, vote: 0n, commit: entries.length }, entries);
  wal.close();
  await backend.commit();
  const pairs = pairsOf(store);
  if (hasCrashed) cpSync(live, directory, { recursive: true });
  await backend.close();
  if (!hasCrashed) cpSync(live, directory, { recursive: true });
  const path = join(directory, "data.mdb");
  const used = withFile(path, (file) => readStore(file).usedPages());
  const pages = [...used.keys()].filter((page) => used[page] === 1);
  const { runs } = readRuns(disk, join(folder, "wal"));
  return { folder, path, intact: readFileSync(path), pages, pairs, written, runs };
}

type Member = Awaited<ReturnType<typeof member>>;

function withFile<T>(path: string, use: (file: ReturnType<NodeDisk["open"]>) => T): T {
  const file = disk.open(path, "read");
  try {
    return use(file);
  } finally {
    file.close();
  }
}

/** Checks that every key is right or reported, and returns the report with the keys that are wrong. */
async function salvage(of: Member, bytes: Buffer, stores: string[] = []) {
  const made = join(of.folder, "made");
  rmSync(made, { recursive: true, force: true });
  mkdirSync(made);
  writeFileSync(of.path, bytes);
  const { losses, hasHistory } = await salvageStore(disk, of.path, { stores, runs: of.runs }, made);
  const from = withFile(
    join(made, "data.mdb"),
    (file) => readOnlyBackend(file).boundary.consistentIndex,
  );
  const isReplayed = from > 0 && from < STEPS;
  const steps = of.runs.map((run) => ({ run, from, to: STEPS }));
  if (isReplayed) await replayRuns(disk, made, steps, new LostKeys(losses));
  const [found, isAuthEnabled] = withFile(join(made, "data.mdb"), (file) => {
    const backend = readOnlyBackend(file);
    const store = new MvccStore(backend);
    if (!isReplayed) new LostKeys(losses).finish(store);
    return [pairsOf(store), backend.get("auth", AUTH_KEYS.enabled)?.[0]] as const;
  });
  const covers = ({ from, to }: KeySpan, key: Buffer): boolean =>
    (!from || key.compare(from) >= 0) && (!to || key.compare(to) < 0);
  const wrong = [...new Set([...of.pairs.keys(), ...found.keys()])].filter(
    (name) => found.get(name)?.text !== of.pairs.get(name)?.text,
  );
  const unreported = wrong.filter((name) => {
    const [key, pair] = [Buffer.from(name), found.get(name)];
    if (pair === undefined && losses.keys.some((lost) => key.equals(lost.key))) return false;
    if (losses.revisions.some(({ last = Infinity }) => (pair?.revision ?? 0) <= last)) return false;
    return !losses.doubtful.some((span) => covers(span, key));
  });
  const report = lossLines(losses).join("\n");
  const invented = [...found.values()].filter(({ text }) => !of.written.has(text));
  expect([unreported, invented], report).toEqual([[], []]);
  if (isAuthEnabled !== 1) {
    expect(bytes.includes("authEnabled")).toBe(false);
    expect(report).toContain("authentication is disabled");
  }
  expect(readFileSync(of.path).equals(bytes)).toBe(true);
  return { ...losses, wrong, hasHistory, isReplayed };
}

const zeroed = (bytes: Buffer, at: number, length: number): Buffer =>
  Buffer.from(bytes).fill(0, at, at + length);
const kindOf = ({ intact }: Member, page: number): number => intact[page * PAGE + 18] as number;
const isRowLeaf = (of: Member, page: number): boolean =>
  kindOf(of, page) === 2 &&
  of.intact.subarray(page * PAGE, (page + 1) * PAGE).includes("_\0\0\0\0\0\0\0\0");
/** Without the list of tables or the position, a salvage reads the state before the last transaction. */
const isRoot = ({ intact }: Member, page: number): boolean =>
  ["authUsers\0", "consistent_index"].some((text) =>
    intact.subarray(page * PAGE, (page + 1) * PAGE).includes(text),
  );

describe.each(sampleOf([true, false], 2))("after a crash: %s", (hasCrashed) => {
  const sample = (of: Member): number[] =>
    of.pages.filter((page, at) => !isRoot(of, page) && (isThorough || at % 8 === 0));

  test("a flipped bit loses nothing", async () => {
    const of = await member(hasCrashed);
    const random = new SeededRandom(2);
    for (const page of of.pages.filter((each, at) => isRoot(of, each) || at % 30 === 0)) {
      const [bytes, at] = [Buffer.from(of.intact), page * PAGE + random.intBelow(PAGE)];
      bytes[at] = (bytes[at] as number) ^ 4;
      expect(lossLines(await salvage(of, bytes))).toEqual([]);
    }
  });

  test("after the loss of sectors or pages, every key is right or reported", async () => {
    const of = await member(hasCrashed);
    const random = new SeededRandom(3);
    let lost = 0;
    for (const page of sampleOf(sample(of), 2)) {
      const sector = zeroed(of.intact, page * PAGE + 512 * random.intBelow(8), 512);
      lost += lossLines(await salvage(of, sector)).length;
      const other = random.pick(sample(of));
      const both = zeroed(zeroed(of.intact, page * PAGE, PAGE), other * PAGE, PAGE);
      lost += lossLines(await salvage(of, both)).length;
    }
    expect(lost).toBeGreaterThan(0);
  });

  test("after a truncation, every current value on a remaining leaf is copied", async () => {
    const of = await member(hasCrashed);
    for (let pages = of.intact.length / PAGE - 1; pages > 2; pages -= isThorough ? 3 : 19) {
      const left = of.intact.subarray(0, pages * PAGE);
      const { wrong } = await salvage(of, left);
      const isLeft = (text = ""): boolean =>
        text !== "" && text.length < PAGE && left.includes(text, 0, "latin1");
      expect(wrong.filter((name) => isLeft(of.pairs.get(name)?.text))).toEqual([]);
    }
  });

  test("without the table meta, earlier revisions are marked as compacted", async () => {
    const of = await member(hasCrashed);
    const text = of.intact.toString("latin1").replaceAll("consistent_index", "x".repeat(16));
    const bytes = Buffer.from(text, "latin1");
    expect(await salvage(of, bytes)).toMatchObject({ wrong: [], hasHistory: false });
  });

  test("the gaps of two stores fill each other, also without the list of tables", async () => {
    const of = await member(hasCrashed);
    const other = join(of.folder, "other");
    cpSync(dirname(of.path), other, { recursive: true });
    const half = Math.floor(of.intact.length / PAGE / 2) * PAGE;
    const leaves = of.pages.filter((page) => isRowLeaf(of, page) && page * PAGE < half);
    const bytes = leaves.reduce<Buffer>((all, page) => zeroed(all, page * PAGE, PAGE), of.intact);
    writeFileSync(join(other, "data.mdb"), bytes);
    const { wrong } = await salvage(of, of.intact.subarray(0, half), [join(other, "data.mdb")]);
    expect(wrong.filter((name) => (of.pairs.get(name)?.text.length ?? PAGE) < PAGE)).toEqual([]);
  });
});

test("if the last state has lost its position or its tables, the WAL continues the state before", async () => {
  const of = await member(true);
  const roots = of.pages.filter((page) => isRoot(of, page));
  expect(roots).toHaveLength(2);
  for (const page of roots) {
    const salvaged = await salvage(of, zeroed(of.intact, page * PAGE, PAGE));
    expect(salvaged).toMatchObject({ wrong: [], hasHistory: true, isReplayed: true });
    expect(lossLines(salvaged)).toEqual([]);
  }
});

test("a row that the state before has lost is taken from the index of the last state", async () => {
  const of = await member(false);
  const list = of.pages.find((page) =>
    of.intact.subarray(page * PAGE, (page + 1) * PAGE).includes("authUsers\0"),
  );
  const isOn = (page: number, text: string): boolean =>
    of.intact.subarray(page * PAGE, (page + 1) * PAGE).includes(text, 0, "latin1");
  // The index got this pair in the last transaction.
  const [name = "", pair] =
    [...of.pairs].find(
      ([, { text, revision }]) => revision > 210 && revision < 230 && text.length < 400,
    ) ?? [];
  const lost = of.pages.filter(
    (page) => page === list || (isRowLeaf(of, page) && isOn(page, pair?.text ?? "")),
  );
  expect(lost).toHaveLength(2);
  const bytes = lost.reduce<Buffer>((all, page) => zeroed(all, page * PAGE, PAGE), of.intact);
  expect((await salvage(of, bytes)).wrong).not.toContain(name);
});

test("authentication is disabled, and that is reported, only if root is lost with its table", async () => {
  const of = await member(false);
  const without = (...texts: string[]): Buffer =>
    Buffer.from(
      texts.reduce(
        (all, text) => all.replaceAll(text, text.toUpperCase()),
        of.intact.toString("latin1"),
      ),
      "latin1",
    );
  expect((await salvage(of, without("authEnabled"))).notes.join()).toContain(
    "authentication is enabled",
  );
  expect((await salvage(of, without("authEnabled", "root"))).notes.join()).toContain(
    "authentication is disabled",
  );
});

test("a lost leaf costs at most its keys, and a lost branch none", async () => {
  const of = await member(false);
  const leaves = of.pages.filter((page) => isRowLeaf(of, page));
  const reports: Losses[] = [];
  for (const page of leaves) {
    const losses = await salvage(of, zeroed(of.intact, page * PAGE, PAGE));
    expect(losses.doubtful).toEqual([]);
    expect(losses.keys.length).toBeLessThanOrEqual(of.intact.readUInt16LE(page * PAGE + 20) / 2);
    reports.push(losses);
  }
  // Only for the last leaf, nothing proves that the index has all of its rows.
  expect(reports.filter(({ revisions }) => revisions.length > 0)).toHaveLength(1);
  const branches = of.pages.filter((page) => kindOf(of, page) === 1);
  expect([leaves.length > 5, branches.length > 1]).toEqual([true, true]);
  for (const page of branches)
    expect(lossLines(await salvage(of, zeroed(of.intact, page * PAGE, PAGE)))).toEqual([]);
});

test("a large value is taken from the WAL if its pages confirm it, or from another store", async () => {
  const of = await member(false);
  const [name, { text, revision }] = [...of.pairs].find(([, pair]) => pair.text.length > PAGE) ?? [
    "",
    { text: "", revision: 0 },
  ];
  const at = of.intact.indexOf(text, 0, "latin1");
  expect(lossLines(await salvage(of, zeroed(of.intact, at + 1000, 512)))).toEqual([]);
  const without = zeroed(of.intact, at - 24, PAGE);
  expect(lossLines(await salvage(of, without))).toEqual([
    `lost: key "${name}" of revision ${revision}`,
  ]);
  expect(lossLines(await salvage(of, without, [join(of.folder, "live/data.mdb")]))).toEqual([]);
});

test("without checksums, a row that does not parse is a gap, in the rows and in the index", async () => {
  const of = await member(false);
  rmSync(join(dirname(of.path), "checksums"));
  for (const isLarge of [true, false]) {
    const fits = (length: number): boolean => (isLarge ? length > PAGE : length < 100);
    const [name, pair] = [...of.pairs].find(([, { text }]) => fits(text.length)) ?? [];
    // The tag of the key gets a wire type that does not exist.
    const text = pair?.text ?? "";
    const broken = of.intact.toString("latin1").replaceAll(text, () => `\x0f${text.slice(1)}`);
    expect((await salvage(of, Buffer.from(broken, "latin1"))).wrong).toEqual([name]);
  }
});

test("a transaction that compares a lost value puts its keys, and those of later ones, in doubt", () => {
  const losses: Losses = {
    keys: [{ key: Buffer.from("lost"), revision: 5 }],
    doubtful: [],
    revisions: [],
    notes: [],
  };
  const lost = new LostKeys(losses);
  const { MOD, VALUE } = Compare_CompareTarget;
  for (const [key, target, put] of [
    ["lost", MOD, "a"],
    ["lost", VALUE, "b"],
    ["other", MOD, "c"],
  ] as const) {
    const compare = [{ key: Buffer.from(key), target }];
    const success = [{ requestPut: { key: Buffer.from(put) } }];
    lost.before(entryOf(1, { compare, success }));
  }
  expect(losses.doubtful.map(({ from }) => Buffer.from(from ?? []).toString())).toEqual(["b", "c"]);
});
