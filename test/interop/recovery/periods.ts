// SPDX-License-Identifier: Apache-2.0
//
// Lists and compares periods of an archive, and checks the results against the recorded history.

import { expect } from "vitest";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { type History, PREFIX } from "./history.ts";
import { SELECTIONS } from "./mistakes.ts";
import { PRECISION_MS } from "./targets.ts";

export interface Period {
  readonly backups: string;
  readonly history: History;
  /** Two revisions that the archive has. */
  readonly since: number;
  readonly until: number;
  /** Whether a member has been away, so that the time of a change may be later than it says. */
  readonly hasFaults: boolean;
}

async function read({ backups }: Period, ...words: readonly string[]) {
  const { status, stdout, stderr } = await runEtcdx([
    "ctl",
    ...words,
    `--from=${backups}`,
    "-w=json",
  ]);
  const records: Record<string, unknown>[] =
    stdout.match(/.+/g)?.map((line) => JSON.parse(line)) ?? [];
  // Only exit code 7 excuses a missing change.
  const { incomplete = [] } = (status === 7 && records.pop()) || {};
  const gaps = [...`${incomplete}`.matchAll(/changes in revisions (\d+) to (\d+) are unknown/g)];
  expect.soft(status, stderr).toBe(gaps.length > 0 ? 7 : 0);
  const isKnown = (revision: unknown): boolean =>
    !gaps.some(
      ([, from, to]) => Number(from) <= Number(revision) && Number(revision) <= Number(to),
    );
  return { records, isKnown, stderr };
}

async function listPrefix(period: Period, random: SeededRandom): Promise<void> {
  const { history, since, until, hasFaults } = period;
  const { flags, keys } = random.pick(SELECTIONS);
  const words = ["history", "--prefix", PREFIX, "--values", `--since=${since}`, `--until=${until}`];
  const { records, isKnown, stderr } = await read(period, ...words, ...flags);
  const changes = history
    .between(since, until)
    .filter((each) => keys.test(each.key) && isKnown(each.revision));
  const facts = ({ key, revision, value }: Record<string, unknown>) => ({ key, revision, value });
  expect.soft(records.map(facts), stderr).toEqual(changes.map((each) => facts({ ...each })));
  for (const [at, { sentMs, acknowledgedMs }] of changes.entries()) {
    const unixMs = Date.parse(`${records[at]?.["time"]}`);
    expect.soft(unixMs).toBeGreaterThanOrEqual(sentMs);
    if (!hasFaults) expect.soft(unixMs).toBeLessThanOrEqual(acknowledgedMs + PRECISION_MS);
  }
}

async function listKey(period: Period, random: SeededRandom): Promise<void> {
  const { history, since, until } = period;
  const { key } = random.pick(history.between(since, until));
  const { records, isKnown, stderr } = await read(
    period,
    "history",
    key,
    `--since=${since}`,
    `--until=${until}`,
  );
  const changes = history.between(0, until).filter((each) => each.key === key);
  const first = changes.findLast(({ revision }) => revision <= since);
  // After a gap, the key's state at the next backup is listed too.
  const wanted = changes.filter(({ revision, value }) =>
    revision <= since
      ? revision === first?.revision && value !== undefined
      : isKnown(revision) || records.some((each) => each["revision"] === revision),
  );
  expect
    .soft(
      records.map(({ revision, value }) => [revision, value]),
      stderr,
    )
    .toEqual(wanted.map(({ revision, value }) => [revision, value]));
}

async function compare(period: Period): Promise<void> {
  const { history, since, until } = period;
  const { records, stderr } = await read(
    period,
    "diff",
    PREFIX,
    `--from-rev=${since}`,
    `--until=${until}`,
  );
  const [old, now] = [history.keysAt(since), history.keysAt(until)];
  const keys = Object.keys({ ...old, ...now }).filter((key) => old[key] !== now[key]);
  expect
    .soft(
      records.map(({ key, before, after }) => [key, before, after]),
      stderr,
    )
    .toEqual(keys.sort().map((key) => [key, old[key], now[key]]));
}

export function readPeriod(period: Period, random: SeededRandom): Promise<void> {
  return random.pick([listPrefix, listKey, compare])(period, random);
}
