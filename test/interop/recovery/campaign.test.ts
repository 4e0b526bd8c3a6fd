// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery
//
// A recovery brings back the recorded state, or says what it lacks. A seed repeats the steps, but not
// their timing. The waits here are part of the load, since targets are times. test/README.md has the settings.

import { setTimeout as delay } from "node:timers/promises";
import { expect, test } from "vitest";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { POLL, RELEASES } from "../observer/observed-cluster.ts";
import { Archiver, LOG_ENTRIES } from "./archiver.ts";
import { History } from "./history.ts";
import { undoMistake } from "./mistakes.ts";
import { readPeriod } from "./periods.ts";
import { copyDisk, type DiskCopy, LOSSES, Successor } from "./successor.ts";
import { PRECISION_MS, Targets } from "./targets.ts";

const [FIRST = 1, LAST = FIRST] = (process.env["RECOVERY_SEEDS"] ?? "1-5").split("-").map(Number);
const TARGETS = Number(process.env["RECOVERY_TARGETS"] ?? 36);
const ROLES = ["voter", "observer", "client", "client"] as const;
const ROLE = ROLES.find((role) => role === process.env["RECOVERY_ROLE"]);
const RUN_MS_MAX = 900_000;
const SILENCE_MS = PRECISION_MS + 1000;

class Run {
  /** A time in each silence. Random times would rarely test an absence. */
  readonly silences: Date[] = [];
  readonly history: History;
  readonly targets: Targets;
  disk: DiskCopy | undefined;
  readonly #archiver: Archiver;
  readonly #random: SeededRandom;

  constructor(archiver: Archiver, random: SeededRandom) {
    this.#archiver = archiver;
    this.#random = random;
    this.history = new History(archiver.cluster, random);
    this.targets = new Targets(archiver, this.history);
  }

  burst = (): Promise<void> => this.history.write(10 + this.#random.intBelow(LOG_ENTRIES / 4));
  compaction = (): Promise<void> => this.history.compact(() => this.#archiver.states?.record());
  upgrade = (): Promise<void> => this.#archiver.upgrade();

  copy = async (): Promise<void> => {
    this.disk = await copyDisk(this.#archiver, this.history);
  };

  silence = async (): Promise<void> => {
    await this.burst();
    await delay(SILENCE_MS);
    this.silences.push(new Date(Date.now() - 1));
    await this.burst();
  };

  trickle = async (): Promise<void> => {
    for (let count = 0; count < 10; count++, await delay(300)) await this.history.write(1);
  };

  absence = (): Promise<void> =>
    this.#archiver.without(this.#random.pick(["SIGTERM", "SIGKILL", "SIGSTOP"]), this.silence);

  /** No write follows, so only the snapshot itself shows that a backup is due. */
  snapshot = async (): Promise<void> => {
    const before = this.history.revision;
    const signal = this.#random.pick(["SIGTERM", "SIGKILL"] as const);
    await this.#archiver.without(signal, async () => {
      await this.history.write(3 * LOG_ENTRIES);
      // A client needs no Raft snapshot. Its gap is a compacted backlog.
      if (this.#archiver.states) await this.compaction();
    });
    if (!(await this.doctor()).includes("has unprotected writes")) {
      const { revision = 0, stderr } = await this.targets.replay("latest");
      const hasSnapshot =
        (await this.#archiver.metric("etcd_network_snapshot_receive_success")) > 0;
      if (hasSnapshot)
        expect(revision, `doctor finds no problem: ${stderr}`).toBeGreaterThan(before);
    }
    await this.latest();
  };

  latest = async (): Promise<void> => {
    await this.#archiver.restorable();
    await this.targets.list();
    await this.targets.restore("latest");
  };

  async doctor(): Promise<string> {
    return (await runEtcdx(["doctor", ...this.#archiver.doctorFlags])).stdout;
  }
}

const CASES = Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at).map((seed) => ({
  seed,
  role: ROLE ?? ROLES[seed % ROLES.length] ?? "client",
  release: (seed - 1) % RELEASES.length,
  faults: seed % 5 === 0 ? "no faults" : seed % 5 === 2 ? "absences" : "absences and snapshots",
}));

test.each(CASES)("seed $seed: $role with $faults", { timeout: RUN_MS_MAX }, async (chosen) => {
  const { seed, role, release, faults } = chosen;
  const random = new SeededRandom(seed);
  const archiver = await Archiver.create(role, release);
  const run = new Run(archiver, random);
  const { history, targets } = run;
  const stopProbe = archiver.probe();
  await run.burst();
  const [first, beganMs] = [history.revision, Date.now()];
  const kinds =
    faults === "no faults"
      ? []
      : faults === "absences"
        ? [run.absence]
        : [run.absence, run.snapshot];
  const further = kinds.length === 0 ? [run.latest] : [random.pick(kinds), run.upgrade];
  const steps = [run.silence, run.trickle, run.compaction, run.copy, ...kinds, ...further];
  while (steps.length > 0) await steps.splice(random.intBelow(steps.length), 1)[0]?.();
  await run.compaction();
  const [last, endedMs] = [history.revision, Date.now()];
  await run.latest();
  await stopProbe();

  const revisions = Array.from({ length: last - first }, (_, at) => first + at);
  const [listed = [], lacking = []] = [true, false].map((is) =>
    revisions.filter((each) => targets.isListed(each) === is),
  );
  const reported = async (): Promise<number[]> => {
    const text = /cannot restore the revisions .*/.exec(await run.doctor())?.[0] ?? "";
    const gaps = [...text.matchAll(/(\d+)-(\d+)/g)].map((match) => match.slice(1).map(Number));
    return revisions.filter((each) =>
      gaps.some(([from = 0, to = 0]) => from <= each && each <= to),
    );
  };
  await expect.poll(reported, POLL).toEqual(lacking);

  const randomTarget = (): number | Date =>
    random.chance(50)
      ? new Date(beganMs + random.intBelow(endedMs - beganMs))
      : random.pick(random.chance(80) ? listed : revisions);
  const some = (count: number) =>
    Array.from({ length: count }, (_, at) => run.silences[at] ?? randomTarget());
  const share = Math.ceil(TARGETS / 12);
  for (const target of some(Math.max(TARGETS - 8 * share, 1))) await targets.restore(target);
  for (const target of some(share)) await targets.read(target, random.pick(["get", "ls"]));
  for (let count = 0; count < share; count++, targets.counts.exact++) {
    const since = random.pick(listed);
    const until = random.pick([last, ...listed.filter((each) => each > since)]);
    const hasFaults = archiver.faults.length > 0;
    await readPeriod({ backups: archiver.backups, history, since, until, hasFaults }, random);
  }
  for (let count = 0; count < share; count++, targets.counts.exact++)
    await undoMistake(archiver, history, random, run.compaction);
  for (const target of some(2 * share))
    await targets.undo(target, random.pick(["--deleted", "--until=latest"]));

  await archiver.restorable();
  const { header } = await archiver.cluster.status(0);
  for (const at of archiver.cluster.members.keys()) await archiver.cluster.kill(at);
  const facts = {
    disk: run.disk ?? expect.unreachable(),
    last: header?.revision ?? 0,
  };
  for (let count = 0; count < share; count++) {
    const loss = LOSSES[(seed + count) % LOSSES.length] ?? "wipe";
    const given = { ...facts, archiver, history, targets, random, restorable: random.pick(listed) };
    const successor = await Successor.start(loss, given);
    for (const flags of [[], ["--until=latest"], ["--deleted"]])
      await successor.undo(randomTarget(), flags);
    await successor.stop();
  }
  console.log(
    `seed ${seed}: ${last} revisions, ${lacking.length} in gaps; ${JSON.stringify(targets.counts)}`,
  );
  expect(targets.counts.exact).toBeGreaterThan(0);
});
