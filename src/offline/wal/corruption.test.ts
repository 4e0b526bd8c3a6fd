// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Logs of genuine etcd, corrupted in every way: never a hang, an unexpected exception, or a wrong
// answer without an error. Corruption is reported with its place, or the answer is the same.

import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { isThorough, sampleOf } from "../../../test/support/harness/thorough.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { listRecords } from "../../core/wal/testing/list-records.ts";
import { dumpWal } from "./dump.ts";
import { recordJson } from "./record.ts";
import { repairWal } from "./repair.ts";
import { verifyWal } from "./verify.ts";

const NAME = "0000000000000000-0000000000000000.wal";
const MEMBER = "/data/member";
const FILE = `${MEMBER}/wal/${NAME}`;
/** In each of the two logs. */
const RANDOM_PLACES = isThorough ? 1000 : 100;

interface Fixture {
  readonly bytes: Uint8Array;
  /** The start of each record, and the end of the last one. */
  readonly boundaries: readonly number[];
  readonly snaps: ReadonlyMap<string, Uint8Array>;
  /** The lines of an intact dump. */
  readonly lines: readonly string[];
  /** The finding without any corruption: the newest .snap file of one fixture is missing. */
  readonly text: string;
}

async function fixture(version: string): Promise<Fixture> {
  const folder = new URL(`../../../test/support/fixtures/etcd-${version}/member/`, import.meta.url);
  const bytes = readFileSync(new URL(`wal/${NAME}`, folder));
  const snaps = new Map(
    readdirSync(new URL("snap/", folder))
      .filter((name) => name.endsWith(".snap"))
      .map((name) => [name, readFileSync(new URL(`snap/${name}`, folder))]),
  );
  const disk = diskWith(bytes, snaps);
  const offsets = listRecords(disk, `${MEMBER}/wal`).map(({ offset }) => offset);
  const lastOffset = offsets.at(-1) ?? 0;
  const end = Math.ceil(endOfRecord(bytes, lastOffset) / 8) * 8;
  const { lines } = dumped(disk);
  const { text } = await examine({ snaps, lines, text: "" }, bytes);
  return { bytes, boundaries: [...offsets, end], snaps, lines, text };
}

function diskWith(bytes: Uint8Array, snaps: ReadonlyMap<string, Uint8Array>): SimDisk {
  const disk = new SimDisk();
  disk.placeFile(FILE, bytes);
  for (const [name, content] of snaps) disk.placeFile(`${MEMBER}/snap/${name}`, content);
  return disk;
}

function dumped(disk: SimDisk): { readonly lines: string[]; readonly ending: string } {
  const lines: string[] = [];
  let ending = "end";
  try {
    dumpWal(
      { disk, dataDir: "/data", walDir: "", filter: {} },
      {
        record: (place, record) => lines.push(recordJson(place, record)),
        torn: () => {
          ending = "torn";
        },
      },
    );
  } catch (error) {
    if (!(error instanceof OperatingError)) throw error;
    ending = error.message;
  }
  return { lines, ending };
}

/** The output of all three tools for a corrupted log. */
async function examine(
  { snaps, lines, text: textBefore }: Pick<Fixture, "snaps" | "lines" | "text">,
  bytes: Uint8Array,
): Promise<{
  readonly errors: number;
  readonly isTold: boolean;
  readonly isSame: boolean;
  readonly text: string;
}> {
  const disk = diskWith(bytes, snaps);
  const place = { disk, dataDir: "/data", walDir: "" };
  const { findings } = await verifyWal(place);
  for (const { file, problem, remedy } of findings.list) {
    expect(file).toMatch(/^\/data\/member\//);
    expect(problem).toMatch(/\S/);
    expect(remedy).toMatch(/\S/);
  }
  const dump = dumped(disk);
  if (findings.errors === 0) {
    // Comparing texts makes thousands of rounds fast.
    const shown = dump.lines.join("\n");
    const first = lines.slice(0, dump.lines.length).join("\n");
    expect(shown === first, shown).toBe(true);
  }
  const outcome = await repairWal(place, false);
  const text = findings.list.map(({ problem }) => problem).join("\n");
  // Only those findings about .snap files count that show missing entries in the WAL.
  const isLogCorrupt = findings.list.some(
    ({ severity, file }) => severity === "error" && !file.startsWith(`${MEMBER}/snap`),
  );
  const isTorn = /is incomplete/.test(text);
  const hasLost = isTorn && /is newer than the WAL/.test(text);
  expect(outcome.kind === "refused").toBe(isLogCorrupt || hasLost);
  expect(Buffer.compare(disk.readFile(FILE), bytes)).toBe(0);
  const isSame = dump.ending === "end" && dump.lines.length === lines.length;
  return {
    errors: findings.errors,
    isTold: text !== textBefore || dump.ending !== "end",
    isSame,
    text,
  };
}

/** Whether a flipped bit there has no effect: padding of a record. */
function isSilentPlace(fixtureUsed: Fixture, offset: number): boolean {
  const start = fixtureUsed.boundaries.findLast((boundary) => boundary <= offset) ?? 0;
  return offset >= endOfRecord(fixtureUsed.bytes, start);
}

function endOfRecord(bytes: Uint8Array, start: number): number {
  return start + 8 + (bytes[start] ?? 0) + (bytes[start + 1] ?? 0) * 256;
}

describe.each(["3.4.23", "3.7.1"])("a WAL of etcd %s", async (version) => {
  const original = await fixture(version);
  const { bytes, boundaries } = original;

  test("has every record cut off in turn: what is left is shown", async () => {
    for (const [records, boundary] of boundaries.entries()) {
      const { text } = await examine(original, bytes.subarray(0, boundary));
      if (records === 0) expect(text).toContain("the file is empty");
      const { lines } = dumped(diskWith(bytes.subarray(0, boundary), original.snaps));
      expect(lines).toEqual(original.lines.slice(0, records));
      const isBeforeSnap =
        records < original.lines.findIndex((line) => /"snapshot","index":[1-9]/.test(line));
      if (isBeforeSnap && records > 3)
        expect(text).toMatch(/it is newer than the WAL|not recorded in the WAL/);
    }
  });

  test("is cut within every record: the end is torn, or the WAL has no beginning", async () => {
    for (const [at, boundary] of sampleOf([...boundaries.slice(0, -1).entries()], 5)) {
      // If only padding is missing, the record is complete, and is refused rather than cut off.
      for (const cut of [boundary + 1, boundary + 8, endOfRecord(bytes, boundary) - 1]) {
        const { text, isTold } = await examine(original, bytes.subarray(0, cut));
        expect(isTold).toBe(true);
        if (at > 0) expect(text).toContain("the last record is incomplete");
      }
    }
  });

  test("is cut within the padding of a record, which is whole", async () => {
    for (const [at, boundary] of sampleOf([...boundaries.slice(0, -1).entries()], 5)) {
      const cut = (boundaries[at + 1] ?? 0) - 1;
      // The first record has no data that could be complete.
      if (at === 0 || cut < endOfRecord(bytes, boundary)) continue;
      const { text } = await examine(original, bytes.subarray(0, cut));
      expect(text).toContain("the file ends within the padding of a complete record");
    }
  });

  test("has every record zeroed in turn but the last, which could as well never have been written", async () => {
    for (const [at, boundary] of boundaries.slice(0, -2).entries()) {
      const zeroed = new Uint8Array(bytes).fill(0, boundary, boundaries[at + 1]);
      const { isTold } = await examine(original, zeroed);
      expect(isTold, `record ${at + 1}`).toBe(true);
    }
  });

  test("has a bit flipped at the beginning of every record, in its head and in its data", async () => {
    for (const boundary of sampleOf(boundaries.slice(0, -1), 5)) {
      for (const offset of [boundary, boundary + 7, boundary + 9, boundary + 12]) {
        const flipped = new Uint8Array(bytes);
        flipped[offset] = (flipped[offset] ?? 0) ^ 0x10;
        const { isTold } = await examine(original, flipped);
        expect(isTold, `offset ${offset}`).toBe(!isSilentPlace(original, offset));
      }
    }
  });

  test(`has a bit flipped at ${RANDOM_PLACES} random places`, async () => {
    const random = new SeededRandom(version.length);
    for (let round = 0; round < RANDOM_PLACES; round++) {
      const offset = random.intBelow(bytes.length);
      const flipped = new Uint8Array(bytes);
      flipped[offset] = (flipped[offset] ?? 0) ^ (1 << random.intBelow(8));
      const { isTold, isSame } = await examine(original, flipped);
      // Padding is ignored, and so are the highest bits of a checksum's last byte.
      expect(isTold || isSame, `offset ${offset}`).toBe(true);
    }
  });
});
