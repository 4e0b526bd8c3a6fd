// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test, vi } from "vitest";
import { localTime } from "../../base/local-time.ts";
import { endInTime, pointInTime } from "./point-in-time.ts";

const NOW_MS = new Date(2027, 0, 31, 12, 0, 30).getTime();

test.each([
  ["10m", NOW_MS - 600_000],
  ["30d", NOW_MS - 30 * 86_400_000],
  ["1d12h", NOW_MS - 36 * 3_600_000],
  ["1h30m", NOW_MS - 5_400_000],
  ["2027-01-31T11:59:08", NOW_MS - 82_000],
  ["2027-01-31", new Date(2027, 0, 31).getTime()],
  ["2027-01-31T10:00Z", Date.UTC(2027, 0, 31, 10)],
  ["2027-01-31 10:00:05+01:00", Date.UTC(2027, 0, 31, 9, 0, 5)],
  ["2027-01-31T100005Z", Date.UTC(2027, 0, 31, 10, 0, 5)],
  [localTime(NOW_MS), NOW_MS],
  ["Fri Jan  1 10:00:05 UTC 2027", Date.UTC(2027, 0, 1, 10, 0, 5)],
  ["Fri Jan  1 12:00:05 AM EST 2027", Date.UTC(2027, 0, 1, 5, 0, 5)],
  ["Fri 01 Jan 2027 10:00:05 PM CET", Date.UTC(2027, 0, 1, 21, 0, 5)],
  ["Fri  1 Jan 10:00:05 -03 2027", Date.UTC(2027, 0, 1, 13, 0, 5)],
  ["Fri, 01 Jan 2027 10:00:05 +0530", Date.UTC(2027, 0, 1, 4, 30, 5)],
  ["Fri Jan  1 23:00:05 NZDT 2027", Date.UTC(2027, 0, 1, 10, 0, 5)],
  ["Fri Jan  1 06:30:05 NST 2027", Date.UTC(2027, 0, 1, 10, 0, 5)],
  ["Sun Jan 31 12:00:30 2027", NOW_MS],
])("%s is a point in time", (text, unixMs) => {
  expect(pointInTime("since", text, NOW_MS)).toBe(unixMs);
});

test.each([
  "",
  "1w",
  "-10m",
  "10",
  "yesterday",
  "01.12.2026 10:00",
  "1/2/2027",
  "2027-02-30",
  "2027-01",
  "Tue Feb 30 10:00:05 UTC 2027",
  "Fri Foo  1 10:00:05 UTC 2027",
  "Fri Jan  1 10:00:05 XYZ 2027",
  "Fri Jan  1 10:00:05 UTC",
  "Fri Jan  1 13:00:05 AM UTC 2027",
])("%j is none", (text) => {
  expect(() => pointInTime("since", text)).toThrow(`--since ${text} is no time; write it as 2027-`);
});

test.each(["2026-03-29T02:30", "2026-10-25T02:30"])("%s needs a zone in Berlin", (text) => {
  vi.stubEnv("TZ", "Europe/Berlin");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(() => pointInTime("at", text)).toThrow("daylight saving time");
});

test("an abbreviation of several zones must name the local zone", () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const read = (zone: string): number => {
    vi.stubEnv("TZ", zone);
    return pointInTime("at", "Fri Jan  1 10:00:00 CST 2027");
  };
  expect(read("America/Chicago")).toBe(Date.UTC(2027, 0, 1, 16));
  expect(read("Asia/Shanghai")).toBe(Date.UTC(2027, 0, 1, 2));
  expect(() => read("Europe/Berlin")).toThrow("is no time");
});

test("a day at the end of a range includes that day", () => {
  expect(endInTime("until", "2027-01-31")).toBe(new Date(2027, 1, 1).getTime() - 1);
  expect(endInTime("until", "2027-01-31T10:00Z")).toBe(Date.UTC(2027, 0, 31, 10));
});
