// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test, vi } from "vitest";
import { localTime } from "../../base/local-time.ts";
import { pointInTime } from "./point-in-time.ts";

const NOW_MS = new Date(2027, 0, 31, 12, 0, 30).getTime();

test.each([
  ["10m", NOW_MS - 600_000],
  ["1h30m", NOW_MS - 5_400_000],
  ["2027-01-31T11:59:08", NOW_MS - 82_000],
  ["2027-01-31", new Date(2027, 0, 31).getTime()],
  ["2027-01-31T10:00Z", Date.UTC(2027, 0, 31, 10)],
  ["2027-01-31 10:00:05+01:00", Date.UTC(2027, 0, 31, 9, 0, 5)],
  ["2027-01-31T100005Z", Date.UTC(2027, 0, 31, 10, 0, 5)],
  [localTime(NOW_MS), NOW_MS],
])("%s is a point in time", (text, unixMs) => {
  expect(pointInTime("since", text, NOW_MS)).toBe(unixMs);
});

test.each([
  "",
  "1d",
  "-10m",
  "10",
  "yesterday",
  "01.12.2026 10:00",
  "1/2/2027",
  "2027-02-30",
  "2027-01",
])("%j is none", (text) => {
  expect(() => pointInTime("since", text)).toThrow(`--since ${text} is no time; write it as 2027-`);
});

test.each(["2026-03-29T02:30", "2026-10-25T02:30"])("%s needs a zone in Berlin", (text) => {
  vi.stubEnv("TZ", "Europe/Berlin");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(() => pointInTime("at", text)).toThrow("daylight saving time");
});
