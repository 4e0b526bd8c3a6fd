// SPDX-License-Identifier: Apache-2.0
// The longest times in which a member's main thread was busy, with their causes. See bench/README.md.

import { existsSync, readFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { FrameNames } from "../src/server/http/profile-frames.ts";
import type { ServerCommand } from "../test/support/harness/server-command.ts";
import type { Options } from "./options.ts";
import { MACHINE, table } from "./pages.ts";
import { isEtcdx } from "./servers.ts";
import { newDirectory } from "./starts.ts";
import { Plane, WINDOW_SECONDS } from "./steady-plane.ts";

const NODES = 1000;
/** The profile begins after this time, in which Node optimizes the code. */
const WARM_SECONDS = 30;
/** Two compactions, and the revoke of two leases. */
const DURATION_SECONDS = 60;
const BUSY_MS_MIN = 10;
/** A cause is the innermost function that has this share of the samples. */
const CAUSE_SHARE = 0.4;
const ROWS_MAX = 12;
const PROFILE_WAIT = { polls: 300, ms: 100 };

interface BusyTime {
  readonly millis: number;
  /** One for each millisecond in which the thread had a CPU. */
  readonly samples: number;
  readonly cause: string;
}

/** `stacks` begin with the outermost function. */
function causeOf(stacks: readonly (readonly string[])[]): string {
  const counts = new Map<string, { samples: number; depth: number }>();
  for (const stack of stacks) {
    for (const name of new Set(stack)) {
      const samples = (counts.get(name)?.samples ?? 0) + 1;
      counts.set(name, { samples, depth: stack.indexOf(name) });
    }
  }
  const large = [...counts].filter(([, { samples }]) => samples >= CAUSE_SHARE * stacks.length);
  return large.sort(([, a], [, b]) => b.depth - a.depth)[0]?.[0] ?? "(several)";
}

export async function busyTimes(profile: Profiler.Profile): Promise<BusyTime[]> {
  const { nodes, samples = [], timeDeltas = [] } = profile;
  const names = await FrameNames.load(nodes.map(({ callFrame }) => callFrame));
  const stacks = new Map<number, readonly string[]>();
  const byId = new Map(nodes.map((node) => [node.id, node]));
  // A parent precedes its children. Node's own functions are in every stack, and explain nothing.
  for (const { id, children = [], callFrame } of nodes) {
    for (const child of children) {
      const frame = byId.get(child)?.callFrame ?? callFrame;
      const isNamed = !frame.url.startsWith("node:") && (frame.url !== "" || id === nodes[0]?.id);
      const own = isNamed ? [names.of(frame, callFrame).name] : [];
      stacks.set(child, [...(stacks.get(id) ?? []), ...own]);
    }
  }
  const found: BusyTime[] = [];
  let busy: (readonly string[])[] = [];
  let millis = 0;
  for (const [at, id] of samples.entries()) {
    const stack = stacks.get(id) ?? [];
    if (stack[0] !== "(idle)") {
      busy.push(stack);
      millis += (timeDeltas[at + 1] ?? 0) / 1000;
      continue;
    }
    // Fewer samples mean that the thread has mostly waited for a CPU.
    if (busy.length >= BUSY_MS_MIN)
      found.push({ millis, samples: busy.length, cause: causeOf(busy) });
    [busy, millis] = [[], 0];
  }
  return found;
}

function pausesTable(times: readonly BusyTime[]): string {
  const longest = (own: readonly BusyTime[], of: "millis" | "samples") =>
    Math.round(Math.max(...own.map((time) => time[of])));
  const causes = [...Map.groupBy(times, ({ cause }) => cause)];
  const rows = causes
    .sort(([, a], [, b]) => longest(b, "samples") - longest(a, "samples"))
    .map(([cause, own]) => [
      `\`${cause}\``,
      ...[own.length, longest(own, "samples"), longest(own, "millis")].map(String),
    ]);
  const head = ["cause", "times", "longest, ms of CPU time", "longest, ms"];
  return table(head, rows.slice(0, ROWS_MAX));
}

async function readProfile(path: string): Promise<Profiler.Profile> {
  for (let poll = 0; poll < PROFILE_WAIT.polls && !existsSync(path); poll++) {
    await delay(PROFILE_WAIT.ms);
  }
  return JSON.parse(readFileSync(path, "utf8"));
}

async function profileMembers(command: ServerCommand, options: Options): Promise<string> {
  const { nodes = NODES, duration = DURATION_SECONDS } = options;
  await using cleanup = new AsyncDisposableStack();
  const directory = newDirectory(options.parentDir, cleanup);
  const profiler = new URL("pauses-profiler.ts", import.meta.url);
  profiler.searchParams.set("directory", directory);
  const words = command.words.toSpliced(1, 0, `--import=${profiler}`);
  const plane = await Plane.create({ ...command, words }, nodes, options, cleanup);
  await Plane.run([plane], WARM_SECONDS / WINDOW_SECONDS, options);
  for (const pid of plane.pids) process.kill(pid, "SIGUSR2");
  await Plane.run([plane], duration / WINDOW_SECONDS, options);
  await plane.endLoad();
  for (const pid of plane.pids) process.kill(pid, "SIGUSR2");
  const times: BusyTime[] = [];
  for (const pid of plane.pids) {
    times.push(...(await busyTimes(await readProfile(join(directory, `${pid}.cpuprofile`)))));
  }
  const load = `Three members of ${command.name} under the load of ${nodes.toLocaleString("en-US")} nodes`;
  const count = `${times.length} busy times of ${BUSY_MS_MIN} ms or more in ${duration} s`;
  return `${load} had ${count}; a single measurement on ${MACHINE}.\n\n${pausesTable(times)}`;
}

export function listPauses() {
  return [{ name: "pauses", text: "the longest busy times of the main thread, with their causes" }];
}

export function pausesSeconds({ duration = DURATION_SECONDS, commands }: Options): number {
  return commands.filter(isEtcdx).length * (WARM_SECONDS + duration + WINDOW_SECONDS);
}

export async function runPauses(_names: readonly string[], options: Options): Promise<void> {
  const commands = options.commands.filter(isEtcdx);
  if (commands.length === 0) throw new Error("pauses need a build of etcdx");
  for (const command of commands) console.log(`\n${await profileMembers(command, options)}\n`);
}
