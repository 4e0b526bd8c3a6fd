// SPDX-License-Identifier: Apache-2.0
//
// Repeats one event in windows, each as long as everything before it. A cache that fills stops growing
// in a later window. A leak grows in all of them, even if it is in a table that doubles its capacity.

import { setTimeout as delay } from "node:timers/promises";
import type { LeakEvent } from "./events.ts";
import { type Figure, type Growth, growthOf, leaksOf, type Sample } from "./growth.ts";
import { replaceRecentCallers } from "./recent-callers.ts";
import { takeSample } from "./sample.ts";
import { Stage, type StageOptions } from "./stage.ts";

const ROUNDS_MIN = 2;
/** The caches of pages can still be filling in the third window, and they are native memory. */
const WINDOWS_MAX = { native: 4, other: 3 };
const ROUND_MS_MAX = 600_000;

export interface MeasureOptions extends StageOptions {
  /** Multiplies the repetitions. */
  readonly scale: number;
  readonly onSample?: (subject: string, events: number, sample: Sample) => void;
}

export interface Measurement {
  /** The repetitions in the last window. */
  readonly events: number;
  /** In the last window, of the member or proxy with the highest bound. */
  readonly growth: Growth;
  readonly leaks: readonly { subject: string; figure: Figure; perEvent: number }[];
}

export async function measure(event: LeakEvent, options: MeasureOptions): Promise<Measurement> {
  await using stage = new Stage(options);
  const repeater = await event.start(stage);
  const records = stage.subjects.map((subject) => ({
    subject,
    samples: [] as Sample[],
    windows: [] as Growth[],
  }));
  const replaceCallers = async (): Promise<void> => {
    if (!options.hasClientThread) return;
    for (const { ports } of stage.cluster.processes) await replaceRecentCallers(ports.client);
  };
  // The table of callers reaches its final size only when they are replaced for the second time.
  await replaceCallers();
  let serial = 0;
  /** Ends with a sample, and returns the seconds before that. */
  const runRound = async (events: number): Promise<number> => {
    const beganMs = performance.now();
    const last = serial + events;
    const callers = Array.from({ length: event.callers }, async () => {
      while (serial < last) await repeater.once(++serial);
    });
    const late = delay(ROUND_MS_MAX * Math.max(options.scale, 1), "late", { ref: false });
    if ((await Promise.race([Promise.all(callers), late])) === "late")
      throw new Error(`repetition ${serial} has not ended`);
    await repeater.settle?.();
    const seconds = Math.ceil((performance.now() - beganMs) / 1000);
    await replaceCallers();
    for (const { subject, samples } of records) {
      const sample = await takeSample(stage.directory, subject);
      samples.push(sample);
      options.onSample?.(subject.name, serial, sample);
    }
    return seconds;
  };
  const warmUp = ROUNDS_MIN * Math.ceil(event.round * options.scale);
  await runRound(warmUp);
  for (let window = 1; ; window++) {
    const events = serial;
    // No round is longer than the warm-up: weak tables and buffers keep the size that one round has needed.
    const rounds = Math.max(ROUNDS_MIN, events / warmUp);
    let seconds = 0;
    for (let count = 0; count < rounds; count++) seconds += await runRound(events / rounds);
    // For a day, a member keeps one object for each second with a write (`RevisionTimes`).
    const cachedObjects = seconds + events * (repeater.cachedObjects ?? 0);
    for (const { samples, windows } of records) {
      windows.push(
        growthOf(samples.slice(-rounds - 1), { events, cachedObjects, yearly: event.yearly }),
      );
    }
    const hasExcess = records.some(({ windows }) => windows.at(-1)?.excess.size !== 0);
    if (hasExcess && window < WINDOWS_MAX.other) continue;
    const leaks = records.flatMap(({ subject, windows }) =>
      leaksOf(windows).map(([figure, perEvent]) => ({ subject: subject.name, figure, perEvent })),
    );
    const isOnlyNative = leaks.length > 0 && leaks.every(({ figure }) => figure === "native");
    if (isOnlyNative && window < WINDOWS_MAX.native) continue;
    await stage.purged();
    const growth = records
      .flatMap(({ windows }) => windows.slice(-1))
      .reduce((a, b) => (a.yearlyBytesBound >= b.yearlyBytesBound ? a : b));
    return { events, growth, leaks };
  }
}
