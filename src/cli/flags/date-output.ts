// SPDX-License-Identifier: Apache-2.0

const MONTHS = "jan feb mar apr may jun jul aug sep oct nov dec".split(" ");
const DAY = String.raw`(?:(?:mon|tue|wed|thu|fri|sat|sun),? )?(?:(?<month>[a-z]{3}) (?<day>\d\d?)|(?<day2>\d\d?) (?<month2>[a-z]{3}))`;
const CLOCK = String.raw`(?<hours>\d\d):(?<rest>\d\d(?::\d\d)?)(?: (?<half>[ap]m))?`;
const ZONE = String.raw`(?: (?<zone>[a-z]{2,4}|[+-]\d\d(?:\d\d)?))?`;
/** The year precedes the clock in `date -R`, and follows the zone in most locales of `date`. */
const DATE = new RegExp(
  String.raw`^${DAY}(?: (?<year>\d{4}))? ${CLOCK}${ZONE}(?: (?<year2>\d{4}))?$`,
);

/** Hours east of UTC. Some abbreviations stand for several zones. */
const ZONES: Readonly<Record<string, readonly number[]>> = {
  ut: [0],
  utc: [0],
  gmt: [0],
  wet: [0],
  west: [1],
  bst: [1],
  cet: [1],
  cest: [2],
  eet: [2],
  eest: [3],
  msk: [3],
  ist: [1, 2, 5.5],
  jst: [9],
  kst: [9],
  aest: [10],
  aedt: [11],
  est: [-5],
  edt: [-4],
  cst: [-6, -5, 8],
  cdt: [-5, -4],
  mst: [-7],
  mdt: [-6],
  pst: [-8, 8],
  pdt: [-7],
  akst: [-9],
  akdt: [-8],
  hst: [-10],
  hdt: [-9],
  ast: [-4],
  adt: [-3],
  nst: [-3.5],
  ndt: [-2.5],
  wat: [1],
  cat: [2],
  sast: [2],
  eat: [3],
  idt: [3],
  pkt: [5],
  wib: [7],
  wita: [8],
  wit: [9],
  hkt: [8],
  awst: [8],
  acst: [9.5],
  acdt: [10.5],
  chst: [10],
  nzst: [12],
  nzdt: [13],
  sst: [-11],
};
const HOUR_MS = 3_600_000;

/**
 * Converts the English output of `date` or `date -R` to RFC 3339. Undefined for other texts, and if
 * the zone is unknown. An abbreviation of several zones must name the local one.
 */
export function dateOutputToRfc3339(text: string): string | undefined {
  const found = DATE.exec(text.trim().toLowerCase().replace(/\s+/g, " "))?.groups;
  if (found === undefined) return undefined;
  const { month, month2, day, day2, year, year2, hours, rest, half, zone } = found;
  if ((year === undefined) === (year2 === undefined)) return undefined;
  if (half !== undefined && (Number(hours) < 1 || Number(hours) > 12)) return undefined;
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (half === "pm" ? 12 : 0);
  const monthNumber = MONTHS.indexOf(month ?? month2 ?? "") + 1;
  const date = `${year ?? year2}-${twoDigits(monthNumber)}-${twoDigits(Number(day ?? day2))}`;
  const clock = `${date}T${twoDigits(hour)}:${rest}`;
  if (zone === undefined) return clock;
  const offset = /^[+-]/.test(zone) ? zone.padEnd(5, "0") : offsetOf(zone, clock);
  return offset === undefined ? undefined : `${clock}${offset}`;
}

function offsetOf(abbreviation: string, clock: string): string | undefined {
  const known = ZONES[abbreviation] ?? [];
  const isLocal = (hours: number): boolean =>
    new Date(Date.parse(`${clock}Z`) - hours * HOUR_MS).getTimezoneOffset() === -hours * 60;
  const hours = known.length === 1 ? known[0] : known.find(isLocal);
  if (hours === undefined) return undefined;
  const minutes = Math.abs(hours) * 60;
  return `${hours < 0 ? "-" : "+"}${twoDigits(Math.floor(minutes / 60))}:${twoDigits(minutes % 60)}`;
}

function twoDigits(value: number): string {
  return String(value).padStart(2, "0");
}
