// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// A model of `util recover`. Raft histories with deposed leaders are generated, then each member's
// store and WAL are lost, corrupted or purged independently. The WALs are real files on a simulated disk.

import { expect, test } from "vitest";
import { majorityOf } from "../../../src/base/majority.ts";
import { EMPTY_CONF_STATE, type Entry, EntryType } from "../../../src/core/raft/index.ts";
import {
  compareEnds,
  type EntryId,
  endOf,
  hasAllCommitted,
  planRepair,
} from "../../../src/core/startup/index.ts";
import { listSegments, readRuns, runEntries, Wal } from "../../../src/core/wal/index.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { SimDisk } from "../../support/harness/sim-disk.ts";

const SEEDS = 1500;

interface Member {
  readonly id: bigint;
  readonly directory: string;
  readonly wal: Wal;
  log: Entry[];
  term: number;
  commit: number;
}

const lastOf = ({ log }: Member): EntryId => ({ index: log.length, term: log.at(-1)?.term ?? 0 });
const idsOf = (log: readonly Entry[]): string[] => log.map(({ index, term }) => `${index}/${term}`);

/** Runs some terms, and returns the committed entries. */
function runCluster(members: readonly Member[], random: SeededRandom): Entry[] {
  const quorum = majorityOf(members.length);
  let committed: Entry[] = [];
  for (let term = 2; term < 7; term++) {
    const leader = members[random.intBelow(members.length)] as Member;
    const voters = members.filter((each) => compareEnds(lastOf(leader), lastOf(each)) >= 0);
    if (voters.length < quorum) continue;
    for (let count = 1 + random.intBelow(5); count > 0; count--) {
      const entry = { type: EntryType.normal, term, index: leader.log.length + 1 };
      const log = [...leader.log, { ...entry, data: new Uint8Array(100) }];
      const reached = members.filter((each) => each === leader || random.intBelow(2) === 0);
      for (const member of reached) replicate(member, log, term, committed.length, random);
      if (reached.length >= quorum) committed = log;
    }
  }
  return committed;
}

function replicate(to: Member, log: Entry[], term: number, commit: number, random: SeededRandom) {
  let same = log.findIndex((entry, at) => to.log[at]?.term !== entry.term);
  if (same < commit && random.intBelow(3) === 0) {
    to.wal.saveSnapshot(commit, log[commit - 1]?.term ?? 0, EMPTY_CONF_STATE);
    same = commit;
  }
  Object.assign(to, { log, term, commit });
  to.wal.append({ term, vote: 0n, commit }, log.slice(same));
  to.wal.syncNow();
}

function harm(disk: SimDisk, { directory }: Member, random: SeededRandom): void {
  const paths = listSegments(disk, directory).map(({ name }) => `${directory}/${name}`);
  const at = random.intBelow(paths.length);
  const kind = random.intBelow(5);
  if (kind === 0) for (const path of paths) disk.removeTree(path);
  if (kind === 1) for (const path of paths.slice(0, at)) disk.removeTree(path);
  if (kind !== 2) return;
  const file = disk.open(paths[at] as string, "write");
  file.write(new Uint8Array(8).fill(0xff), 8 * random.intBelow(30));
  file.close();
}

function scenario(seed: number) {
  const random = new SeededRandom(seed);
  const disk = new SimDisk();
  const members = Array.from({ length: 1 + 2 * (seed % 3) }, (_, at): Member => {
    const directory = `/wal${at}`;
    const wal = Wal.create(disk, directory, Uint8Array.of(8, at + 1), { segmentBytes: 512 });
    return { id: BigInt(at + 1), directory, wal, log: [], term: 0, commit: 0 };
  });
  const committed = runCluster(members, random);
  const stores = members.flatMap(({ log, commit }) => {
    const index = random.intBelow(commit + 1);
    return random.intBelow(2) === 0 ? [] : { index, term: log[index - 1]?.term ?? 0 };
  });
  const wals = members.map((member) => {
    member.wal.close();
    harm(disk, member, random);
    return { member, ...readRuns(disk, member.directory) };
  });
  return { disk, members, committed, stores, wals };
}

test("a recovered state is a member's log, and the printed guarantee is true", () => {
  const seen = { complete: 0, incomplete: 0, chained: 0 };
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { disk, members, committed, stores, wals } = scenario(seed);
    const runs = wals.flatMap((wal) => wal.runs);
    const plan = planRepair(stores, runs);
    if (plan === undefined) {
      expect(stores.length + runs.filter(({ base }) => base === 0).length, `seed ${seed}`).toBe(0);
      continue;
    }
    const applied = plan.steps.flatMap(({ run, from, to }) => [...runEntries(disk, run, from, to)]);
    const state = idsOf([...committed.slice(0, plan.store?.index ?? 0), ...applied]);
    const witnesses = wals.flatMap(({ member, runs, hasEnd }) => {
      const last = runs.at(-1);
      return hasEnd && last ? { id: member.id, end: endOf(last) } : [];
    });
    for (const { id, end } of witnesses) {
      expect(end, `seed ${seed}`).toEqual(lastOf(members[Number(id) - 1] as Member));
    }
    // Nothing is dropped that an intact store has, or a committed run that continues the state.
    for (const { index } of stores) expect(state.length).toBeGreaterThanOrEqual(index);
    const shared = state.findLastIndex((id, at) => id === idsOf(committed)[at]) + 1;
    expect(state.slice(0, shared), `seed ${seed}`).toEqual(idsOf(committed).slice(0, shared));
    for (const { base, last, commit } of runs) {
      if (base > Math.min(commit, plan.store?.index ?? 0)) continue;
      expect(shared, `seed ${seed}`).toBeGreaterThanOrEqual(Math.min(last, commit));
    }
    const isComplete = hasAllCommitted(plan.end, witnesses, [members.map(({ id }) => id)]);
    if (isComplete) expect(shared, `seed ${seed}`).toBe(committed.length);
    seen[isComplete ? "complete" : "incomplete"]++;
    if (plan.steps.length > 1) seen.chained++;
  }
  expect(Math.min(...Object.values(seen)), JSON.stringify(seen)).toBeGreaterThan(10);
});
