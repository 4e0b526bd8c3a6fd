// SPDX-License-Identifier: Apache-2.0

import { nanosecondsToMs, parseGoDuration } from "../../base/go-duration.ts";
import { localTime } from "../../base/local-time.ts";
import { badArguments } from "../failures/exit-code.ts";
import { dateOutputToRfc3339 } from "./date-output.ts";

/** RFC 3339 with optional parts; without colons, the time is as in the names of backups. */
const TIME =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d):?(\d\d)(?::?(\d\d)(\.\d+)?)? ?(Z|UTC|[+-]\d\d:?\d\d)?)?$/i;
const HOUR_MS = 3_600_000;
/** The earliest time that an error suggests is rounded up to a second. */
const ROUNDING_MS = 1000;

/**
 * The point in time that a flag names, in milliseconds since 1970: a local time, also without its day, one with its zone,
 * the output of `date`, or how long ago it was.
 * @throws {CommandFailure} for anything else, since other forms mean different days to different people
 */
export function pointInTime(flag: string, text: string, nowMs = Date.now()): number {
  const ago = agoMs(text);
  if (ago !== undefined) return Math.round(nowMs - ago);
  // The list of changes prints no day for today, and marks an estimated time.
  const listed = text.replace(/^~/, "");
  const today = /^\d\d:\d\d/.test(listed) ? `${localTime(nowMs).split("T")[0]}T` : "";
  const written = dateOutputToRfc3339(text) ?? today + listed;
  const [, date, hours = "00", minutes = "00", seconds = "00", fraction = "", zone = ""] =
    TIME.exec(written) ?? [];
  const clock = `${date}T${hours}:${minutes}:${seconds}`;
  const unixMs = Date.parse(`${clock}${fraction}${zone.toUpperCase().replace("UTC", "Z")}`);
  // `Date.parse` turns 30 February into 2 March.
  if (
    date === undefined ||
    Number.isNaN(unixMs) ||
    !new Date(`${clock}Z`).toISOString().startsWith(clock)
  ) {
    const forms =
      "2027-01-31T23:59 (local time) or 23:59 (today), with Z for UTC, or as 10m for ten minutes ago";
    throw badArguments(`--${flag} ${text} is no time; write it as ${forms}`);
  }
  if (
    zone === "" &&
    hasTime(written) &&
    (localTime(unixMs) !== clock || localTime(unixMs + HOUR_MS) === clock)
  ) {
    throw badArguments(
      `--${flag} ${text} is skipped or repeated by a change of daylight saving time; add Z for ` +
        "UTC, or an offset such as +01:00",
    );
  }
  return unixMs;
}

/** The time of `--since`, which must have passed. */
export function sinceTime(text: string): number {
  const unixMs = pointInTime("since", text);
  if (unixMs > Date.now() + ROUNDING_MS)
    throw badArguments(`--since ${text} is in the future; times without Z or an offset are local`);
  return unixMs;
}

/** The milliseconds of a time such as `10m` or `2d`; undefined for other forms. */
export function agoMs(text: string): number | undefined {
  const ago = parseGoDuration(
    text.replace(/ ago$/, "").replace(/^(\d+)d/, (_, days) => `${Number(days) * 24}h`),
  );
  return ago.ok && ago.value >= 0n ? nanosecondsToMs(ago.value) : undefined;
}

/** Like `pointInTime`, for the end of a range: a day without a time includes that day. */
export function endInTime(flag: string, text: string): number {
  const unixMs = pointInTime(flag, text);
  if (!/^\d{4}-\d\d-\d\d$/.test(text)) return unixMs;
  return new Date(unixMs).setHours(23, 59, 59, 999);
}

function hasTime(text: string): boolean {
  return /[T ]/i.test(text);
}
