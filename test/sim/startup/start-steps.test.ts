// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Explores every sequence of steps that `nextStartStep` can choose: each mode, each marker, and each result
// that a step can have. The model in world.ts explores what happens within the step `askPeers`.

import { expect, test } from "vitest";
import {
  type DataFault,
  nextStartStep,
  type StartOutcome,
  type StartStep,
  type StartView,
} from "../../../src/core/startup/index.ts";

type View = StartView<DataFault>;
type Step = StartStep<DataFault>;
type Rule = (view: View) => Step;

const FAULTS: readonly DataFault[] = [
  { kind: "wal" },
  { kind: "missing" },
  { kind: "damaged" },
  { kind: "damaged", page: 7 },
  { kind: "contradicted" },
];
/** Each correction mends a page for good, so a real store allows only so many. */
const CORRECTIONS_MAX = 1;
const STEPS_MAX = 20;

function* firstViews(): Generator<View> {
  for (const mode of ["rejoin", "alone", "forced"] as const)
    for (const lostEntries of [undefined, "too old"])
      for (const rejoining of [undefined, { clusterId: 1n }])
        for (const [diverged, outdated] of [[], ["later writes"], [undefined, "later backups"]])
          for (const isDiscarded of [true, false])
            for (const hasWal of [true, false]) {
              const files = { lostEntries, rejoining, diverged, outdated, isDiscarded };
              yield { mode, files, hasWal, corruption: "none", last: { kind: "began" } };
            }
}

/** The results of a step, apart from a member that has opened. */
function outcomesOf(step: Step, before: readonly Step[]): StartOutcome<DataFault>[] {
  if (step.kind === "askPeers") return [{ kind: "mayResume" }];
  // Only the first attempt reads the marker of a contradiction, which allows no rebuild.
  if (step.kind === "open")
    return FAULTS.filter(({ kind }) => kind !== "contradicted" || step.attempt === "first").map(
      (fault) => ({ kind: "notOpened", attempt: step.attempt, fault }),
    );
  if (step.kind === "rebuild")
    return [{ kind: "rebuilt" }, { kind: "notRebuilt", fault: step.fault }];
  if (step.kind !== "correct") return [];
  const failed = { kind: "notCorrected", fault: step.fault } as const;
  const isLast = before.filter(({ kind }) => kind === "correct").length >= CORRECTIONS_MAX;
  return isLast ? [failed] : [failed, { kind: "corrected" }];
}

/** The invariant that a step breaks, if any. */
function violationOf({ mode, files, hasWal }: View, step: Step, before: readonly Step[]) {
  const asked = before.flatMap((each) => (each.kind === "askPeers" ? each.corruption : []));
  const mayVote = step.kind === "open" || step.kind === "create";
  const tolerated = step.kind === "open" && step.attempt === "tolerant" ? step.fault : undefined;
  const awaitsOperator = tolerated?.kind === "contradicted" && !files.isDiscarded;
  const isLastResort = step.kind === "correct" || (tolerated !== undefined && !awaitsOperator);
  const invariants = {
    "never ends": before.length > STEPS_MAX,
    "votes without entries that it has acknowledged":
      mayVote && files.lostEntries !== undefined && mode !== "forced",
    "votes under an ID that may have been replaced":
      mayVote && (mode === "rejoin" ? asked.length === 0 : mode === "alone" && !!files.rejoining),
    "takes part with writes that its leader lacks":
      mayVote && files.diverged !== undefined && mode !== "forced",
    "runs although its backups have later writes":
      mayVote && files.outdated !== undefined && mode !== "forced",
    "gives up contradicted keys by itself":
      step.kind === "askPeers" && step.fault?.kind === "contradicted" && !files.isDiscarded,
    "creates a WAL beside its own": step.kind === "create" && hasWal,
    "asks its peers without --rejoin": step.kind === "askPeers" && mode !== "rejoin",
    "rebuilds a contradicted store from its own files":
      step.kind === "rebuild" && step.fault.kind === "contradicted",
    "runs without an intact WAL or a store":
      tolerated?.kind === "wal" || tolerated?.kind === "missing",
    "keeps a corrupt store before it has asked for a copy":
      isLastResort && mode === "rejoin" && asked.every((each) => each === "none"),
    "fails before it has asked for a copy":
      step.kind === "fail" && mode === "rejoin" && !asked.includes("proven"),
  };
  return Object.entries(invariants).find(([, isBroken]) => isBroken)?.[0];
}

/** Returns the kinds of step that it has seen. */
function explore(rule: Rule): Set<string> {
  const seen = new Set<string>();
  const visit = (view: View, before: readonly Step[]): void => {
    const step = rule(view);
    seen.add(step.kind);
    const violation = violationOf(view, step, before);
    if (violation !== undefined)
      throw new Error(`${violation}: ${view.mode} ${JSON.stringify([...before, step])}`);
    const corruption = step.kind === "askPeers" ? step.corruption : view.corruption;
    for (const last of outcomesOf(step, before))
      visit({ ...view, corruption, last }, [...before, step]);
  };
  for (const view of firstViews()) visit(view, []);
  return seen;
}

test("every start ends, and keeps the invariants at each step", () => {
  expect([...explore(nextStartStep)].sort().join()).toBe(
    "askPeers,correct,create,fail,open,rebuild,refuse",
  );
});

test("a damaged page is served only after every repair has failed", () => {
  const fault: DataFault = { kind: "damaged", page: 7 };
  const files = {
    lostEntries: undefined,
    rejoining: undefined,
    diverged: undefined,
    outdated: undefined,
    isDiscarded: false,
  };
  let view: View = {
    mode: "rejoin",
    files,
    hasWal: true,
    corruption: "none",
    last: { kind: "began" },
  };
  const kinds: string[] = [];
  for (
    let step = nextStartStep(view);
    step.kind !== "open" || !step.fault;
    step = nextStartStep(view)
  ) {
    kinds.push(step.kind === "askPeers" ? `askPeers ${step.corruption}` : step.kind);
    const [last] = outcomesOf(step, []).filter(
      (each) => each.kind === "mayResume" || ("fault" in each && each.fault.page === fault.page),
    );
    const corruption = step.kind === "askPeers" ? step.corruption : view.corruption;
    view = { ...view, corruption, last: last ?? expect.unreachable() };
  }
  expect(kinds.join(", ")).toBe(
    "askPeers none, open, rebuild, askPeers reported, open, rebuild, correct",
  );
});

test.each<[string, Rule]>([
  [
    "rebuilds a contradicted store",
    (view) =>
      view.last.kind === "notOpened" && view.last.fault.kind === "contradicted"
        ? { kind: "rebuild", fault: view.last.fault }
        : nextStartStep(view),
  ],
  [
    "votes without entries",
    (view) => nextStartStep({ ...view, files: { ...view.files, lostEntries: undefined } }),
  ],
  [
    "takes part with writes",
    (view) => nextStartStep({ ...view, files: { ...view.files, diverged: undefined } }),
  ],
  [
    "gives up contradicted keys",
    (view) => nextStartStep({ ...view, files: { ...view.files, isDiscarded: true } }),
  ],
  [
    "keeps a corrupt store",
    (view) =>
      nextStartStep(
        view.last.kind === "notRebuilt" && view.last.fault.kind === "damaged"
          ? { ...view, mode: "alone" }
          : view,
      ),
  ],
])("the model finds a rule that %s", (violation, rule) => {
  expect(() => explore(rule)).toThrow(violation);
});
