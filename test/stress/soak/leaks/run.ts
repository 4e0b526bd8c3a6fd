// SPDX-License-Identifier: Apache-2.0
//
// The command line and the table of `npm run stress -- soak --leaks`; ../README.md describes the options.

import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { requireFreshBuild } from "../../../support/harness/fresh-build.ts";
import { reportSkipped } from "../../../support/harness/skipped.ts";
import { EVENTS, type LeakEvent } from "./events.ts";
import { MIB, type Sample, YEARLY_BYTES_MAX } from "./growth.ts";
import { type Measurement, measure } from "./measure.ts";
import { canSample } from "./sample.ts";

const OPTIONS = {
  leaks: { type: "boolean" },
  only: { type: "string", default: "" },
  "client-thread": { type: "boolean", default: false },
  scale: { type: "string", default: "1" },
  jobs: { type: "string", default: "4" },
  checkout: { type: "string" },
  plant: { type: "boolean", default: false },
  samples: { type: "boolean", default: false },
  "heap-snapshots": { type: "string" },
} as const;

const HEAD = `| Event | In a year | Measured | Bytes each | Bound, MiB a year | Objects each | Result |
|---|--:|--:|--:|--:|--:|---|`;

const numberText = (value: number, maximumFractionDigits = 0) =>
  value.toLocaleString("en-US", { maximumFractionDigits, signDisplay: "negative" });

function rowOf({ name, yearly }: LeakEvent, { events, growth, leaks }: Measurement): string {
  const numbers = [yearly, events, growth.bytesPerEvent, Math.ceil(growth.yearlyBytesBound / MIB)];
  const found = leaks.map(
    ({ subject, figure, perEvent }) =>
      `LEAK in ${subject}: ${figure} +${numberText(perEvent, 2)} each`,
  );
  const passed = growth.yearlyBytesBound <= YEARLY_BYTES_MAX ? "resolved" : "counted";
  const cells = [
    name,
    ...numbers.map((it) => numberText(it)),
    numberText(growth.objectsPerEvent, 2),
    found.join("; ") || passed,
  ];
  return `| ${cells.join(" | ")} |`;
}

function printSample(title: string, sample: Sample): void {
  for (const [pid, usage] of sample)
    console.log(`  ${title}, process ${pid}: ${Object.entries(usage).flat().join(" ")}`);
}

/** Prints a row for each event when it ends, and returns false if one has failed. */
export async function runLeaks(): Promise<boolean> {
  const { values } = parseArgs({ options: OPTIONS });
  if (!canSample) {
    reportSkipped("the leak test needs Linux on x86-64, with glibc");
    return true;
  }
  if (values.checkout === undefined) requireFreshBuild();
  const options = {
    checkout: resolve(values.checkout ?? join(import.meta.dirname, "../../../..")),
    hasClientThread: values["client-thread"],
    scale: Number(values.scale),
    plantsLeak: values.plant,
    heapSnapshots: values["heap-snapshots"],
  };
  const jobs = Number(values.jobs);
  if (!(options.scale > 0 && jobs >= 1))
    throw new Error("--scale and --jobs must be positive numbers");
  const waiting = EVENTS.filter(({ name }) => new RegExp(values.only).test(name));
  if (waiting.length === 0)
    throw new Error(`--only must match one of ${EVENTS.map(({ name }) => name).join(", ")}`);
  const failed: string[] = [];
  const runEvent = async (event: LeakEvent): Promise<void> => {
    const onSample = (subject: string, events: number, sample: Sample) =>
      values.samples && printSample(`${event.name} ${events}, ${subject}`, sample);
    try {
      const measurement = await measure(event, { ...options, onSample });
      console.log(rowOf(event, measurement));
      if (measurement.leaks.length > 0) failed.push(event.name);
    } catch (error) {
      console.log(`soak: ${event.name} could not be measured:`, error);
      failed.push(event.name);
    }
  };
  console.log(HEAD);
  const runWaiting = async (): Promise<void> => {
    // The last events mostly wait, so they begin first.
    for (let event = waiting.pop(); event; event = waiting.pop()) await runEvent(event);
  };
  await Promise.all(Array.from({ length: jobs }, runWaiting));
  console.log(`soak: ${failed.length === 0 ? "passed" : `failed: ${failed.join(", ")}`}`);
  return failed.length === 0;
}
