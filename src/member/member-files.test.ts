// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimDisk } from "../../test/support/harness/sim-disk.ts";
import { markCorruption, markRejoining, readMemberFiles } from "./member-files.ts";

const PLACE = { member: "/member" };
/** Releases up to 0.11.0 search `corrupt` for these words. */
const STORED_WORDS = "differ from those of a majority of the members";

function diskWith(files: Readonly<Record<string, string>> = {}): SimDisk {
  const disk = new SimDisk();
  disk.makeDirectory(PLACE.member);
  for (const [name, text] of Object.entries(files))
    disk.placeFile(`/member/${name}`, Buffer.from(text));
  return disk;
}

const textOf = (disk: SimDisk, name: string): string =>
  Buffer.from(disk.readFile(`/member/${name}`)).toString();

test("the files of 0.11.0 keep their meaning", () => {
  const report = `the store data.mdb is corrupt: its keys up to revision 5 ${STORED_WORDS}; a remedy`;
  const disk = diskWith({
    "lost-entries": "the data is too old\n",
    rejoining:
      "this member was about to rejoin cluster c1 under a new ID: start it with --rejoin\n",
    corrupt: `${report}\n`,
    forced: "the last start had --force-new-cluster\n",
    running: "\0\0",
    rejoined: "accede0000010001\naccede0000020002\n",
    origin: "c1 a 1.0.ff\n",
    "last-corruption": '{"timeMs":5,"file":"data.mdb","problem":"page 7"}\n',
  });
  expect(readMemberFiles(disk, PLACE)).toEqual({
    lostEntries: "the data is too old",
    diverged: undefined,
    outdated: undefined,
    isDiscarded: false,
    uncompared: undefined,
    rejoining: { clusterId: 0xc1n },
    corruption: { kind: "contradicted", report },
    wasForced: true,
    isUnconfirmed: false,
    crashes: 3,
    rejoinedIds: [0xaccede0000010001n, 0xaccede0000020002n],
    fingerprint: { identity: { clusterId: 0xc1n, memberId: 0xan }, initialFingerprint: "1.0.ff" },
    lastCorruption: { timeMs: 5, file: "data.mdb", problem: "page 7" },
  });
});

test.each([
  ["contradicted", "any other wording"],
  ["damaged", `the key "${STORED_WORDS}" is missing`],
] as const)(
  "a %s store stays so, for earlier releases too, whatever its report says",
  (kind, report) => {
    const disk = diskWith();
    markCorruption(disk, PLACE, { kind, report });
    expect(readMemberFiles(disk, PLACE).corruption?.kind).toBe(kind);
    expect(textOf(disk, "corrupt").includes(STORED_WORDS)).toBe(kind === "contradicted");
  },
);

test("a contradiction replaces damage, and nothing replaces a contradiction", () => {
  const disk = diskWith();
  const kinds = ["damaged", "damaged", "contradicted", "damaged", "contradicted"] as const;
  const reports = kinds.map((kind, at) => {
    markCorruption(disk, PLACE, { kind, report: String(at) });
    return readMemberFiles(disk, PLACE).corruption?.report;
  });
  expect(reports).toEqual(["0", "0", "2", "2", "2"]);
});

test("the rejoin marker of 0.1.0 has no cluster ID", () => {
  const disk = diskWith({
    rejoining: "this member was about to join its cluster again as a new one\n",
  });
  expect(readMemberFiles(disk, PLACE).rejoining).toEqual({ clusterId: undefined });
  markRejoining(disk, PLACE, 0xc1n);
  // Releases since 0.2.0 parse these words.
  expect(textOf(disk, "rejoining")).toMatch(/^this member was about to rejoin cluster c1 /);
});
