// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { keepsSegment, mirrorState, planBucket } from "./index.ts";

/** A letter is a member, in lower case if its backup is truncated; `?` has no record. Names are indexes. */
function files(members: string, firstIndex = 1) {
  return [...members].map((member, at) => ({
    name: String(firstIndex + at),
    index: firstIndex + at,
    unixMs: 0,
    memberId: member === "?" ? undefined : BigInt(member.toUpperCase().charCodeAt(0)),
    isTruncated: /[a-z]/.test(member),
  }));
}

test.each([
  ["one member", "AAAA", 2, "1 2"],
  ["fewer than are kept", "AA", 3, ""],
  ["no limit", "AAAA", Infinity, ""],
  ["two members in each interval", "ABABAB", 2, "1 2 3"],
  ["members that are replaced before they have enough", "AABBCCDD", 3, "1 2 3 4"],
  ["a truncated backup, which does not count", "AAAa", 2, "1"],
  ["backups without a record, which do not count", "?AA??", 2, "1"],
  ["only backups without a record", "????", 1, ""],
])("retention with %s: %s, keeping %d", (_, members, keep, expired) => {
  const plan = planBucket({ local: [], backups: files(members), records: [], keep, intervalMs: 0 });
  expect(plan.expired.join(" ")).toBe(expired);
});

test("backups that are not uploaded yet let nothing expire, and the newest goes first", () => {
  const plan = planBucket({
    local: files("AAA", 3),
    backups: files("AA"),
    records: [],
    keep: 2,
    intervalMs: 0,
  });
  expect(plan).toMatchObject({ upload: { name: "5" }, expired: [] });
});

test("a truncated backup is uploaded again, but not one that would expire immediately", () => {
  const upload = (backups: ReturnType<typeof files>) =>
    planBucket({ local: files("AAA"), backups, records: [], keep: 2, intervalMs: 0 }).upload?.name;
  expect([upload(files("aA", 2)), upload(files("AA", 2))]).toEqual(["2", undefined]);
});

test("a record expires with its backup, or shows an unfinished upload", () => {
  const records = files("AAA").map((each) => ({
    ...each,
    name: `r${each.name}`,
    backup: each.name,
  }));
  expect(
    planBucket({ local: [], backups: files("AA", 2), records, keep: 1, intervalMs: 0 }),
  ).toMatchObject({
    expired: ["2", "r1", "r2"],
    unfinished: ["1"],
  });
});

test.each([
  ["ends before the oldest kept backup", 2, 5, 10, false],
  ["ends at that backup, and so has its time", 2, 5, 11, true],
  ["has that backup's next entry", 2, 5, 12, true],
  ["begins after that backup", 2, 12, 12, true],
  ["follows the newest backup", 2, 13, 20, true],
  ["precedes all backups, of which none expires", 4, 1, 1, true],
])("whether a segment is kept that %s", (_, keep, firstIndex, lastIndex, isKept) => {
  const plan = planBucket({
    local: [],
    backups: files("AAA", 10),
    records: [],
    keep,
    intervalMs: 0,
  });
  const segment = { timeline: "a", memberId: 1n, unixMs: 0, revision: 1, fingerprint: 1 };
  expect(keepsSegment(plan, { ...segment, firstIndex, lastIndex })).toBe(isKept);
});

test.each([
  ["mayBeFull", true, true, true],
  ["mayBeFull", true, false, false],
  ["uploading", false, true, true],
  ["uploading", false, true, false],
  ["backfilling", false, false, true],
  ["comparing", false, false, false],
])(
  "the mirror is %s with a failure: %s, a missing backup: %s, a backlog: %s",
  (state, hasNewFailure, lacksBackup, hasCurrentBacklog) => {
    expect(mirrorState({ hasNewFailure, lacksBackup, hasCurrentBacklog })).toBe(state);
  },
);

test("early backups replace each other, and are not uploaded again", () => {
  const minutes = [0, 60, 120, 121, 122, 123, 124];
  const all = files("AAAAAAA").map((file, at) => ({
    ...file,
    unixMs: 60_000 * (minutes[at] ?? 0),
  }));
  const plan = (backups: typeof all) =>
    planBucket({ local: all, backups, records: [], keep: 4, intervalMs: 3_600_000 });
  const { expired, oldest } = plan(all);
  expect([expired, oldest?.name]).toEqual([["1", "4", "5"], "2"]);
  expect(plan(all.filter(({ name }) => !expired.includes(name)))).toMatchObject({
    expired: [],
    upload: undefined,
  });
});

test("members that share a bucket do not replace each other's backups for ever", () => {
  const minutes = [11, 13, 22, 67, 73, 82, 84];
  const all = files("AABCABB").map((file, at) => ({
    ...file,
    unixMs: 60_000 * (minutes[at] ?? 0),
  }));
  let backups = all.slice(2);
  const uploaded: string[] = [];
  for (const { memberId } of files("AABBCC".repeat(5))) {
    const local = all.filter((file) => file.memberId === memberId);
    const { upload, expired } = planBucket({
      local,
      backups,
      records: [],
      keep: 3,
      intervalMs: 3_600_000,
    });
    if (upload) uploaded.push(upload.name);
    backups = upload ? [...backups, upload] : backups.filter(({ name }) => !expired.includes(name));
  }
  expect(uploaded).toEqual([...new Set(uploaded)]);
});
