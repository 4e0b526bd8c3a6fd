// SPDX-License-Identifier: Apache-2.0

import type { HeapProfiler, Profiler } from "node:inspector";
import { Profile, StringTable } from "pprof-format";
import { type Frame, FrameNames } from "./profile-frames.ts";

const NS_PER_US = 1000;
const NS_PER_MS = 1_000_000;

/** CPU time, in the format of `go tool pprof`. */
export async function encodeCpuProfile(
  profile: Profiler.Profile,
  unixMs: number,
): Promise<Uint8Array> {
  const { nodes, samples = [], timeDeltas = [], startTime, endTime } = profile;
  const writer = new ProfileWriter();
  const took = new Map<number, [count: number, nanoseconds: number]>();
  samples.forEach((id, at) => {
    const sum = took.get(id) ?? [0, 0];
    sum[0]++;
    sum[1] += Math.max(0, timeDeltas[at] ?? 0) * NS_PER_US;
    took.set(id, sum);
  });
  const parents = new Map<number, number>();
  for (const { id, children = [] } of nodes) for (const child of children) parents.set(child, id);
  // A waiting process uses no CPU time.
  for (const { id, callFrame } of nodes) if (callFrame.functionName === "(idle)") took.delete(id);
  const frames = new Map(nodes.map(({ id, callFrame }) => [id, callFrame]));
  const names = await FrameNames.load(frames.values());
  const places = new Map<number, number>();
  for (const [id, frame] of frames) {
    places.set(id, writer.place(names.of(frame, frames.get(parents.get(id) ?? -1))));
  }
  for (const [id, values] of took) {
    const stack: number[] = [];
    for (let node: number | undefined = id; node !== undefined; node = parents.get(node)) {
      stack.push(places.get(node) ?? 0);
    }
    writer.sample(stack, values);
  }
  return writer.encode(["samples/count", "cpu/nanoseconds"], {
    unixMs,
    durationNs: (endTime - startTime) * NS_PER_US,
    period: NS_PER_MS,
  });
}

/** The sampled memory in use. */
export async function encodeHeapProfile(
  { head }: HeapProfiler.SamplingHeapProfile,
  unixMs: number,
  bytesPerSample: number,
): Promise<Uint8Array> {
  const nodes = [head];
  for (const { children } of nodes) nodes.push(...children);
  const names = await FrameNames.load(nodes.map(({ callFrame }) => callFrame));
  const writer = new ProfileWriter();
  const left: [HeapProfiler.SamplingHeapProfileNode, readonly number[]][] = [[head, []]];
  for (let next = left.pop(); next !== undefined; next = left.pop()) {
    const [{ callFrame, selfSize, children }, above] = next;
    const stack = [writer.place(names.of(callFrame, undefined)), ...above];
    if (selfSize > 0) writer.sample(stack, [selfSize]);
    for (const child of children) left.push([child, stack]);
  }
  return writer.encode(["inuse_space/bytes"], { unixMs, durationNs: 0, period: bytesPerSample });
}

interface Facts {
  readonly unixMs: number;
  readonly durationNs: number;
  readonly period: number;
}

class ProfileWriter {
  readonly #strings = new StringTable();
  readonly #functions = new Map<string, { id: number; name: number; filename: number }>();
  readonly #places = new Map<
    string,
    { id: number; line: { functionId: number; line: number }[] }
  >();
  readonly #samples: { locationId: number[]; value: number[] }[] = [];

  /** The number of a source position. */
  place({ name, file, line }: Frame): number {
    const key = `${name}\0${file}`;
    let found = this.#functions.get(key);
    if (found === undefined) {
      const [id, text, filename] = [this.#functions.size + 1, this.#text(name), this.#text(file)];
      found = { id, name: text, filename };
      this.#functions.set(key, found);
    }
    const placeKey = `${key}\0${line}`;
    const known = this.#places.get(placeKey);
    if (known !== undefined) return known.id;
    const id = this.#places.size + 1;
    this.#places.set(placeKey, { id, line: [{ functionId: found.id, line }] });
    return id;
  }

  /** A value for a stack, innermost frame first. */
  sample(stack: readonly number[], value: readonly number[]): void {
    this.#samples.push({ locationId: [...stack], value: [...value] });
  }

  encode(types: readonly string[], { unixMs, durationNs, period }: Facts): Uint8Array {
    const sampleType = types.map((each) => {
      const [type = "", unit = ""] = each.split("/");
      return { type: this.#text(type), unit: this.#text(unit) };
    });
    return new Profile({
      sampleType,
      sample: this.#samples,
      location: [...this.#places.values()],
      function: [...this.#functions.values()],
      stringTable: this.#strings,
      timeNanos: BigInt(Math.round(unixMs)) * BigInt(NS_PER_MS),
      durationNanos: durationNs,
      periodType: sampleType.at(-1) ?? {},
      period,
    }).encode();
  }

  #text(text: string): number {
    return this.#strings.dedup(text);
  }
}
