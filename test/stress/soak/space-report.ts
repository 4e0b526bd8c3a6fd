// SPDX-License-Identifier: Apache-2.0

import { median, type Verdict } from "./report.ts";
import type { StoreSizes } from "./server-stats.ts";
import type { SoakResult, SoakSample } from "./soak.ts";

/** The most that a figure of the last quarter may be, as a multiple of the second quarter's. */
const ratioMax = 1.2;
/** What the file may grow by in any case: a few commits. */
const fileSlackMib = 16;
/** Scattered free pages reach a steady share of the file, about a fifth, within this time. */
const settlingSeconds = 900;
/** What they may add in a run whose second quarter ends sooner. */
const settlingSlackMib = 32;
/** A busy machine lowers the rate of calls, but a run with less than this share of it shows nothing. */
const rateShareMin = 0.25;
/** What the backlog may grow by: the rows of one compaction. */
const backlogSlackRows = 10_000;

/** Whether file, memory and backlog are level: the last quarter of a run is compared with the second. */
export function judgeSpace({
  samples,
  requests,
  refused,
  peakPerSecond,
  pageProblems,
}: SoakResult): Verdict {
  const quarter = (number: number): SoakSample[] =>
    samples.slice(
      Math.floor(((number - 1) * samples.length) / 4),
      Math.ceil((number * samples.length) / 4),
    );
  const stores = (some: readonly SoakSample[]): StoreSizes[] =>
    some.flatMap(({ store }) => store ?? []);
  const highest = (some: readonly SoakSample[], field: keyof StoreSizes): number =>
    Math.max(...stores(some).map((store) => store[field]));
  const middle = (some: readonly SoakSample[], field: keyof StoreSizes): number =>
    median(stores(some).map((store) => store[field]));
  const level = (
    name: string,
    of: (some: SoakSample[]) => number,
    slack: number,
  ): [string, boolean] => {
    const [before, after] = [of(quarter(2)), of(quarter(4))];
    const limit = ratioMax * before + slack;
    const [from, to, most] = [before, after, limit].map((value) => value.toFixed(0));
    return [
      `${name}: ${from} in the second quarter, ${to} in the last, limit ${most}`,
      after <= limit,
    ];
  };
  const [fileMib, usedMib] = [highest(samples, "fileMib"), highest(samples, "usedMib")];
  const seconds = samples.at(-1)?.seconds ?? 0;
  const requestsMin = Math.ceil(rateShareMin * peakPerSecond * seconds);
  // They would hide an allocator that does not reuse pages.
  const defragmentations = highest(samples, "defragmentations");
  const excessSlackMib = seconds / 2 < settlingSeconds ? settlingSlackMib : fileSlackMib;
  const checks: [string, boolean][] = [
    [`requests: ${requests}, at least ${requestsMin}`, requests >= requestsMin],
    [`refused: ${refused}`, refused === 0],
    [`defragmentations: ${defragmentations}`, defragmentations === 0],
    [
      `largest file ${fileMib.toFixed(0)} MiB, highest use ${usedMib.toFixed(0)} MiB, limit twice that plus 64`,
      stores(samples).length > 0 && fileMib <= 2 * usedMib + 64,
    ],
    // One stall of the machine delays a compaction, and so raises the highest use and the file for good.
    level("median use in MiB", (some) => middle(some, "usedMib"), fileSlackMib),
    level(
      "file beyond the highest use in MiB",
      (some) => highest(some, "excessMib"),
      excessSlackMib,
    ),
    level(
      "median anonymous memory in MiB",
      (some) => median(some.map((each) => each.anonymousMib)),
      0,
    ),
    level("median backlog in rows", (some) => middle(some, "backlogRows"), backlogSlackRows),
    [`pages: ${pageProblems.join("; ") || "each is used or free"}`, pageProblems.length === 0],
  ];
  return {
    lines: checks.map(([line, holds]) => `${holds ? "ok" : "FAILED"}: ${line}`),
    isPassed: checks.every(([, holds]) => holds),
  };
}
