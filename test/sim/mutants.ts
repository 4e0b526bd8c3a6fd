// SPDX-License-Identifier: Apache-2.0
//
// npm run stress -- sim-mutants                             every mutation, up to 2,000 seeds each
// npm run stress -- sim-mutants --only "forget"          those with this in their names
// npm run stress -- sim-mutants --seeds 200 --jobs 1
//
// Inserts one bug at a time into the engines and counts the seeds until a check detects it; 0 if the
// story of `figure-eight.ts`, `late-revoke.ts` or `late-renewal.ts` does. A separate process changes the sources while
// it loads them, so that the product needs no switches. Exits with 1 if a mutation was not detected, or
// does not match the source any more.

import { spawn } from "node:child_process";
import { registerHooks } from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { mutatedFiles } from "./mutated-files.ts";
import { MUTATIONS, type Mutation } from "./mutations.ts";

const SEEDS_MAX = 2000;
const JOBS = 2;

const { values } = parseArgs({
  options: {
    only: { type: "string", default: "" },
    seeds: { type: "string", default: String(SEEDS_MAX) },
    jobs: { type: "string", default: String(JOBS) },
    /** For a child process: the mutation to insert. */
    run: { type: "string" },
  },
});

/** A child's report on its last line. */
interface Noticed {
  readonly seeds: number;
  readonly check: string;
  readonly seed: number;
}

async function runChild(name: string): Promise<void> {
  const mutation = MUTATIONS.find((each) => each.name === name);
  if (mutation === undefined) throw new Error(`no mutation is called "${name}"`);
  const texts = mutatedFiles(mutation);
  registerHooks({
    load(url, context, next) {
      const text = url.startsWith("file:") ? texts.get(fileURLToPath(url)) : undefined;
      if (text === undefined) return next(url, context);
      return { format: "module-typescript", source: text, shortCircuit: true };
    },
  });
  const load = (file: string) => import(pathToFileURL(join(import.meta.dirname, file)).href);
  const { figureEight } = await load("figure-eight.ts");
  const { lateRevoke } = await load("late-revoke.ts");
  const { lateRenewal } = await load("late-renewal.ts");
  const { simulate } = await load("world.ts");
  const { invariant } = mutation;
  // An assertion in the product must not hide that the simulator's own checks would miss a bug.
  (await load("../../src/base/invariant.ts")).testInvariants.areChecked = invariant !== undefined;
  const told = await figureEight()
    .then(lateRevoke)
    .then(lateRenewal)
    .catch((error: unknown) => error);
  if (told instanceof Error && "check" in told && told.message.includes(invariant ?? "")) {
    console.log(JSON.stringify({ seeds: 0, check: invariant ?? told.check, seed: 0 }));
    return;
  }
  const tuning = { earlyApplyChance: mutation.needsEarlyApply ? 100 : 0 };
  for (let seed = 1; seed <= Number(values.seeds); seed++) {
    const { failure, side } = await simulate({ seed, tuning });
    if (failure === undefined || side === "beyond" || !failure.message.includes(invariant ?? ""))
      continue;
    console.log(JSON.stringify({ seeds: seed, check: invariant ?? failure.check, seed }));
    return;
  }
  console.log("null");
}

function runInChild(mutation: Mutation): Promise<Noticed | undefined> {
  const args = [fileURLToPath(import.meta.url), "--run", mutation.name, "--seeds", values.seeds];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  let output = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output += text;
  });
  return new Promise((done, failed) => {
    child.on("error", failed);
    child.on("close", (code) => {
      if (code !== 0) failed(new Error(`"${mutation.name}" ended with ${code}`));
      else done(JSON.parse(output.trim().split("\n").at(-1) ?? "null") ?? undefined);
    });
  });
}

async function runAll(): Promise<void> {
  const chosen = MUTATIONS.filter(({ name }) => name.includes(values.only));
  if (chosen.length === 0) throw new Error(`no mutation has "${values.only}" in its name`);
  const waiting = [...chosen];
  let unnoticed = 0;
  console.log("| mutation | seeds needed | noticed by |\n|---|---|---|");
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const noticed = await runInChild(next);
      if (noticed === undefined) unnoticed++;
      console.log(`| ${next.name} | ${noticed?.seeds ?? "never"} | ${noticed?.check ?? "–"} |`);
    }
  };
  await Promise.all(Array.from({ length: Number(values.jobs) }, work));
  console.log(`${chosen.length - unnoticed} noticed, ${unnoticed} not noticed`);
  if (unnoticed > 0) process.exitCode = 1;
}

if (values.run === undefined) await runAll();
else await runChild(values.run);
