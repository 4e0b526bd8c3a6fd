// SPDX-License-Identifier: Apache-2.0
// `npm run bench -- pairs`. See bench/method.md.

import { appendFileSync } from "node:fs";
import { join } from "node:path";
import type { ServerCommand } from "../../../test/support/harness/server-command.ts";
import { type Options, OUT_DIR } from "../../options.ts";
import { isEtcdx, shipped, withFlags } from "../../servers.ts";
import { hasNamespaces, runTogether } from "../together.ts";
import { type Difference, differences } from "./differences.ts";
import { describeSchedule, scheduleOf } from "./schedule.ts";
import type { ScheduleOutcome } from "./trial.ts";

/** Elections are random, so a difference counts only if each of this many runs has it. */
const RUNS = 3;
/** Of one run, if a trial fails before it has a result. */
const ATTEMPTS_MAX = 3;

const seedsOf = ({ seed, rounds = 1 }: Options): number[] =>
  Array.from({ length: rounds }, (_, at) => seed + at);

export function listPairs(options: Options) {
  return seedsOf(options).map((seed) => ({
    name: `seed-${seed}`,
    text: describeSchedule(scheduleOf(seed)),
    isHeavy: scheduleOf(seed).isHeavy,
  }));
}

function variantsOf(subject: ServerCommand): ServerCommand[] {
  if (!isEtcdx(subject) || subject.isShipped === true) return [subject];
  // The harness would set the client threads.
  const isChosen = subject.words.some((word) => word.startsWith("--client-threads"));
  const plain = isChosen ? subject : withFlags(subject, "--client-threads=0");
  return [
    { ...plain, isShipped: false, name: `${subject.name}, default flags` },
    { ...shipped(subject), name: `${subject.name}, shipped flags` },
  ];
}

type Measured = Extract<ScheduleOutcome, { kind: "measured" }>;

/**
 * Repeats a run in which a trial has no result, and returns why the last one had none. The violations
 * of all servers but the first are added to `failures`, also those of a run that is repeated.
 */
async function measure(
  name: string,
  servers: readonly ServerCommand[],
  options: Options,
  failures: string[],
) {
  const trials = servers.map((server) => ({ name, server }));
  for (let attempt = 1; ; attempt++) {
    const views = await runTogether<ScheduleOutcome>(trials, options);
    const record = { name, servers: servers.map((each) => each.name), views };
    appendFileSync(join(OUT_DIR, "pairs.jsonl"), `${JSON.stringify(record)}\n`);
    for (const [at, view] of views.entries()) {
      if (at > 0 && view.kind === "measured")
        failures.push(...view.violations.map((text) => `${servers[at]?.name}: ${text}`));
    }
    const unmeasured = views.find((view) => view.kind !== "measured");
    if (unmeasured === undefined) return views as Measured[];
    if (unmeasured.kind === "skipped" || attempt === ATTEMPTS_MAX) return unmeasured;
  }
}

type SeedRow = ReturnType<typeof listPairs>[number];

interface SeedResult {
  /** Violations, differences that repeat, or why there is no result. */
  readonly failures: readonly string[];
  /** What the subject's last trial covered. */
  readonly covered: string;
}

/** Returns a text if this machine cannot produce the faults. */
async function runSeed({ name, isHeavy }: SeedRow, options: Options): Promise<SeedResult | string> {
  const [subject, reference] = options.commands;
  if (subject === undefined || reference === undefined) throw new Error("pairs need a reference");
  const [subjects, references] = [variantsOf(subject), variantsOf(reference)];
  const hasSameVariants = references.length === subjects.length;
  // Three clusters under heavy load saturate two cores, which slows etcdx more than etcd.
  if (!hasSameVariants && !isHeavy) return compare(name, reference, subjects, options);
  const result: SeedResult = { failures: [], covered: "" };
  for (const [at, server] of subjects.entries()) {
    // Another release of etcdx runs with the same flags as the subject.
    const other = (hasSameVariants && references[at]) || reference;
    const found = await compare(name, other, [server], options);
    if (typeof found === "string") return found;
    Object.assign(result, found, { failures: [...result.failures, ...found.failures] });
  }
  return result;
}

async function compare(
  name: string,
  reference: ServerCommand,
  subjects: readonly ServerCommand[],
  options: Options,
): Promise<SeedResult | string> {
  const left = new Map<ServerCommand, Difference[] | undefined>(
    subjects.map((server) => [server, undefined]),
  );
  const failures: string[] = [];
  let covered = "";
  for (let run = 1; run <= RUNS && left.size > 0; run++) {
    const views = await measure(name, [reference, ...left.keys()], options, failures);
    if (!Array.isArray(views)) {
      if (views.kind === "skipped") return views.reason;
      const reason = `no result in ${ATTEMPTS_MAX} attempts: ${views.reason.slice(0, 300)}`;
      return { failures: [...failures, reason], covered };
    }
    const [theirs, ...ours] = views as [Measured, ...Measured[]];
    for (const [at, [server, earlier]] of [...left].entries()) {
      const view = ours[at] as Measured;
      const snapshots = view.totalMetrics["etcd_network_snapshot_receive_success"] ?? 0;
      covered = `, ${view.lists} lists, ${snapshots} Raft snapshots`;
      const found = differences(view, theirs, isEtcdx(reference)).filter(
        ({ what }) => earlier?.some((each) => each.what === what) ?? true,
      );
      if (found.length === 0) left.delete(server);
      else left.set(server, found);
    }
  }
  for (const [server, found = []] of left) {
    for (const { what, figures } of found)
      failures.push(`${server.name}: ${what}${figures ? ` (${figures})` : ""}`);
  }
  return { failures, covered };
}

export async function comparePairs(names: readonly string[], options: Options): Promise<void> {
  if (!hasNamespaces()) return;
  const rows = listPairs(options).filter(({ name }) => names.includes(name));
  let worse = 0;
  const work = async (): Promise<void> => {
    for (let row = rows.shift(); row !== undefined; row = rows.shift()) {
      const found = await runSeed(row, options);
      if (typeof found === "string") return console.log(`SKIPPED: ${row.name}: ${found}`);
      const { failures, covered } = found;
      if (failures.length > 0) worse++;
      const result = failures.length === 0 ? " no difference" : ["", ...failures].join("\n  ");
      console.log(`${row.name} (${row.text}${covered}):${result}`);
    }
  };
  await Promise.all(Array.from({ length: options.parallel ?? 1 }, work));
  console.log(
    `${worse} of ${names.length} seeds have a violation, no result, or a difference in each of ${RUNS} runs.`,
  );
  if (worse > 0) process.exitCode = 1;
}
