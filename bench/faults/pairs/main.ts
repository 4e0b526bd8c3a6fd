// SPDX-License-Identifier: Apache-2.0
// `npm run bench -- pairs`. See docs/fault-comparison.md.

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

const seedsOf = ({ seed, rounds = 1 }: Options): number[] =>
  Array.from({ length: rounds }, (_, at) => seed + at);

export function listPairs(options: Options) {
  return seedsOf(options).map((seed) => ({
    name: `seed-${seed}`,
    text: describeSchedule(scheduleOf(seed)),
  }));
}

function variantsOf(subject: ServerCommand): ServerCommand[] {
  if (!isEtcdx(subject) || subject.isShipped === true) return [subject];
  // The harness would set the client threads.
  const isChosen = subject.words.some((word) => word.startsWith("--client-threads"));
  const plain = isChosen ? subject : withFlags(subject, "--client-threads=-1");
  return [
    { ...plain, isShipped: false, name: `${subject.name}, default flags` },
    { ...shipped(subject), name: `${subject.name}, shipped flags` },
  ];
}

function compare(subject?: ScheduleOutcome, reference?: ScheduleOutcome): Difference[] {
  if (subject?.kind === "measured" && reference?.kind === "measured")
    return differences(subject, reference);
  const reasons = [subject, reference].flatMap((each) =>
    each?.kind === "measured" ? [] : `${each?.kind}: ${each?.reason.slice(0, 300)}`,
  );
  return [{ what: "no result", figures: reasons.join("; ") }];
}

/** The differences of each variant that repeat, or why this machine cannot produce the faults. */
async function runSeed(name: string, options: Options) {
  const [subject, reference] = options.commands;
  if (subject === undefined || reference === undefined) throw new Error("pairs need a reference");
  const left = new Map<ServerCommand, Difference[] | undefined>(
    variantsOf(subject).map((server) => [server, undefined]),
  );
  for (let run = 1; run <= RUNS && left.size > 0; run++) {
    const servers = [reference, ...left.keys()];
    const trials = servers.map((server) => ({ name, server }));
    const [theirs, ...ours] = await runTogether<ScheduleOutcome>(trials, options);
    if (theirs?.kind === "skipped") return theirs.reason;
    const record = {
      name,
      run,
      servers: servers.map((each) => each.name),
      views: [theirs, ...ours],
    };
    appendFileSync(join(OUT_DIR, "pairs.jsonl"), `${JSON.stringify(record)}\n`);
    for (const [at, [server, earlier]] of [...left].entries()) {
      const found = compare(ours[at], theirs).filter(
        ({ what }) => earlier?.some((each) => each.what === what) ?? true,
      );
      if (found.length === 0) left.delete(server);
      else left.set(server, found);
    }
  }
  return [...left].flatMap(([server, found = []]) =>
    found.map(({ what, figures }) => `${server.name}: ${what}${figures ? ` (${figures})` : ""}`),
  );
}

export async function comparePairs(names: readonly string[], options: Options): Promise<void> {
  if (!hasNamespaces()) return;
  const rows = listPairs(options).filter(({ name }) => names.includes(name));
  let worse = 0;
  const work = async (): Promise<void> => {
    for (let row = rows.shift(); row !== undefined; row = rows.shift()) {
      const found = await runSeed(row.name, options);
      if (typeof found === "string") return console.log(`SKIPPED: ${row.name}: ${found}`);
      if (found.length > 0) worse++;
      const result = found.length === 0 ? " no difference" : ["", ...found].join("\n  ");
      console.log(`${row.name} (${row.text}):${result}`);
    }
  };
  await Promise.all(Array.from({ length: options.parallel ?? 1 }, work));
  console.log(`${worse} of ${names.length} seeds have a difference in each of ${RUNS} runs.`);
  if (worse > 0) process.exitCode = 1;
}
