// SPDX-License-Identifier: Apache-2.0
//
// Reverts overwrites that lie among good writes, with and without a selection.

import { expect } from "vitest";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { runEtcdx } from "../etcdx-process.ts";
import type { Archiver } from "./archiver.ts";
import { type History, PREFIX } from "./history.ts";

export interface Selection {
  readonly flags: readonly string[];
  readonly keys: RegExp;
}

export const SELECTIONS: readonly Selection[] = [
  { flags: [], keys: /./ },
  { flags: [`--match=${PREFIX}1*`, "--match=*/?"], keys: /\/(1\d|\d)$/ },
  { flags: [`--exclude=${PREFIX}2?`], keys: /\/(\d|[13]\d)$/ },
  { flags: ["--match=*3*", "--exclude=*3"], keys: /3[^3]$/ },
];

/** What an undo of the revisions after `to` must do: the keys afterwards, and those that it must name. */
function expected(history: History, to: number, until: number, { keys }: Selection) {
  const [before, after] = [history.keysAt(to), history.keysAt(history.revision)];
  const kept: string[] = [];
  let excluded = 0;
  for (const [key, changes] of Map.groupBy(history.between(to, Infinity), (each) => each.key)) {
    const [first, last] = [changes[0]?.revision ?? 0, changes.at(-1)?.revision ?? 0];
    if (before[key] === after[key] || first > until) continue;
    if (!keys.test(key)) excluded += Number(last <= until);
    // A key that was deleted after the mistake has nothing of it.
    else if (last > until) kept.push(...(hasLasted(changes, until) ? [key] : []));
    else if (before[key] === undefined) delete after[key];
    else after[key] = before[key];
  }
  return { after, kept: kept.sort(), excluded };
}

function hasLasted(changes: ReturnType<History["between"]>, until: number): boolean {
  const last = changes.findLastIndex(({ revision }) => revision <= until);
  return changes.slice(last).every(({ value }) => value !== undefined);
}

/** @param compact makes the cluster forget the mistake */
export async function undoMistake(
  archiver: Archiver,
  history: History,
  random: SeededRandom,
  compact: () => Promise<void>,
): Promise<void> {
  const bounds: number[] = [];
  for (const count of [10, 1 + random.intBelow(30), 1 + random.intBelow(20)]) {
    await history.write(count);
    bounds.push(history.revision);
    // The archive may end before the mistake, in it, or after it.
    if (random.chance(25)) await archiver.restorable();
  }
  if (random.chance(30)) {
    await compact();
    await archiver.restorable();
  }
  const [to = 0, until = 0] = bounds;
  const selection = random.pick(SELECTIONS);
  const wanted = expected(history, to, until, selection);
  const { status, stdout, stderr } = await runEtcdx([
    ...["ctl", "undo", "--prefix", PREFIX, `--to=${to}`, `--until=${until}`, ...selection.flags],
    ...[`--from=${archiver.backups}`, `--endpoints=${archiver.cluster.endpoints[0]}`],
    ...["--yes", "--command-timeout=30s"],
  ]);
  const warnings = stderr.match(/.+/g) ?? [];
  const found = {
    status,
    after: await history.currentKeys(),
    kept: warnings.map((line) => /^Incomplete: (\S+) was changed at /.exec(line)?.[1] ?? line),
    excluded: Number(/leaves out (\d+)/.exec(stdout)?.[1] ?? 0),
  };
  const about = `${to} to ${until}: ${stdout}${stderr}`;
  expect.soft(found, about).toEqual({ status: wanted.kept.length > 0 ? 7 : 0, ...wanted });
  await history.catchUp();
}
