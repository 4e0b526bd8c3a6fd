// SPDX-License-Identifier: Apache-2.0
//
// Judges the samples of one window of events. A leak never gives memory back, so the largest decrease
// between samples shows how much a figure varies for other reasons, such as buffers and caches.

import { PAGE_BYTES } from "../../../../src/core/backend/pages/format.ts";

export const MIB = 2 ** 20;
export const YEARLY_BYTES_MAX = 32 * MIB;

/** The least variation that is assumed for each figure: bytes for the first two, otherwise a count. */
const NOISE_MIN = {
  heap: 32 * 1024,
  native: 96 * 1024,
  objects: 16,
  timers: 2,
  descriptors: 2,
  threads: 1,
  children: 1,
  mappings: 4,
  files: 2,
  series: 2,
  readers: 1,
};
/** A leak of objects keeps at least one for each event. */
const OBJECTS_PER_EVENT_MAX = 0.5;
/** Native growth up to this rate may be that of the caches of pages. */
const CACHED_BYTES_PER_EVENT = 80;
/** The heap's bytes for one of `Repetitions.cachedObjects`, and for the four objects of a cached page. */
const CACHED_HEAP_BYTES = { object: 64, page: 416 };

export type Figure = keyof typeof NOISE_MIN;
/** `cacheable` is the most bytes that the caches of pages can hold, given the size of the store's file. */
export type Usage = Readonly<Partial<Record<Figure | "cacheable", number>>>;
/** A server and its children, by process ID. */
export type Sample = ReadonlyMap<number, Usage>;

export interface Repetitions {
  /** The events between the first sample and the last. */
  readonly events: number;
  /** The objects that bounded caches may have gained meanwhile. */
  readonly cachedObjects: number;
  readonly yearly: number;
}

export interface Growth {
  /** The measured growth of heap and native memory for each event. */
  readonly bytesPerEvent: number;
  readonly objectsPerEvent: number;
  /** The growth plus the variation, for a year's events. */
  readonly yearlyBytesBound: number;
  /** The figures that have grown by too much, with their growth for each event. */
  readonly excess: ReadonlyMap<Figure, number>;
}

/** The sums of the processes that are in all samples. A process that exits keeps nothing. */
function valuesOf(samples: readonly Sample[], figure: keyof Usage): number[] {
  const pids = [...(samples[0]?.keys() ?? [])].filter((pid) => samples.every((it) => it.has(pid)));
  return samples.map((it) => pids.reduce((sum, pid) => sum + (it.get(pid)?.[figure] ?? 0), 0));
}

function changeOf(samples: readonly Sample[], figure: Figure) {
  const values = valuesOf(samples, figure);
  const decreases = values.map((value, at) => value - Math.min(...values.slice(at)));
  const growth = (values.at(-1) ?? 0) - (values[0] ?? 0);
  const cacheable = figure === "native" ? valuesOf(samples, "cacheable") : [0];
  const cached = Math.max(...cacheable) - Math.min(...cacheable);
  return { growth, noise: Math.max(NOISE_MIN[figure], ...decreases) + cached };
}

export function growthOf(
  samples: readonly Sample[],
  { events, cachedObjects, yearly }: Repetitions,
): Growth {
  const heap = changeOf(samples, "heap");
  const native = changeOf(samples, "native");
  const bytes = Math.max(heap.growth, 0) + Math.max(native.growth, 0);
  const bound = bytes + heap.noise + native.noise;
  const bytesMax = (YEARLY_BYTES_MAX * events) / yearly;
  const objectsMax = OBJECTS_PER_EVENT_MAX * events + cachedObjects;
  // The caches of pages go on filling long after the file has stopped growing.
  const cacheable = Math.max(...valuesOf(samples, "cacheable"));
  const pageBytes = Math.min(cacheable, CACHED_BYTES_PER_EVENT * events);
  const cachedHeap =
    CACHED_HEAP_BYTES.object * cachedObjects + (CACHED_HEAP_BYTES.page * pageBytes) / PAGE_BYTES;
  const excess = new Map<Figure, number>();
  for (const figure of Object.keys(NOISE_MIN) as Figure[]) {
    const { growth, noise } = changeOf(samples, figure);
    if (growth <= noise) continue;
    if (figure === "native" && growth <= pageBytes) continue;
    if (figure === "heap" && growth <= noise + cachedHeap) continue;
    if ((figure === "heap" || figure === "native") && bytes <= bytesMax) continue;
    if (figure === "objects" && (bound <= bytesMax || growth <= objectsMax)) continue;
    excess.set(figure, growth / events);
  }
  return {
    bytesPerEvent: (heap.growth + native.growth) / events,
    objectsPerEvent: changeOf(samples, "objects").growth / events,
    yearlyBytesBound: (bound * yearly) / events,
    excess,
  };
}

/** The figures that are in excess in the last two windows, with their growth for each event in the last. */
export function leaksOf(windows: readonly Growth[]): [Figure, number][] {
  return [...(windows.at(-1)?.excess ?? [])].filter(([figure]) =>
    windows.slice(-2).every(({ excess }) => excess.has(figure)),
  );
}
