// SPDX-License-Identifier: Apache-2.0

import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { ServerCommand } from "../test/support/harness/server-command.ts";
import { serverNamed, shipped } from "./servers.ts";

export const OUT_DIR = join(import.meta.dirname, "out");

export const USAGE = `npm run bench -- [PART] [options]
Without PART, the first three run.
  steady         three members under the fixed-rate load of a Kubernetes control plane
  workloads      etcd's Go client against three members, as fast as they respond
  scenarios      restarts, maintenance, memory, a flood
  curve          the steady state at several loads
  day            one member and three under a light load for 20 minutes, with TLS, probes and scrapes
  distant        one caller and the steady load, with a round trip of 1, 10 and 50 ms between members
  observer       what an observer costs a cluster of etcd, beside a learner of etcd
  backup         what etcdx backup costs a cluster of etcd
  history        what the commands that read history cost etcd, and how fast they read an archive
  builds         a little of the first two, against itself and the builds of --against
  large          the whole life of a large store, from its load to its restore
  compiler       fails if V8 discards the code of a function again and again under a workload
  faults         what clients see under one fault at a time; needs root
  pairs          where clients fare worse under a seed's one or two overlapping faults; needs root

  --subject S    etcdx (default), etcd, the path of a built checkout of etcdx, or of a program;
                 flags may follow, as in 'etcdx --client-threads=2'
  --against S    a reference, named the same way, or none (etcd). Repeat it for more, or use commas
  --redirect     faults: compares the subject with and without --redirect-clients
  --baseline S   faults: also compares the subject with this server, such as the last release; only printed
  --only a,b     rows by name; a * stands for any text, as in 'list-*'
  --list         prints the rows; those in parentheses run only with --only
  --shipped      etcdx gets the settings of deploy/etcdx.yml; under faults it always does.
                 pairs: only with those, not also with the defaults
  --starts N     how often new servers are measured; a ratio needs 3 (4; curve and distant 3; day and most scenarios 1).
                 faults: the runs of each row, whose medians count (1)
  --duration N   steady: seconds of each start, a multiple of 10 (120; curve 90, or 270 up to 400 nodes; day 1200; builds 30; distant 10)
  --nodes N      steady: the size of the load (what takes about 60 % of the CPUs; day 100; distant 200)
  --loads a,b    curve: the sizes of the load, in nodes (100,1000,5000)
  --rounds N     workloads: rounds in each start, after as many for warm-up (6); pairs: seeds
  --seconds N    length of a workload's round (0.2), or of a fault (12)
  --members N    workloads: members of each cluster; the rows of the store always have one (3)
  --tls          steady, workloads: mutual TLS on all ports
  --keys N       size of the data set, a multiple of 100; lists and scenarios scale with it (100000)
  --sizes a,b    large: gigabytes of values; the disk needs three times as much (2,8,32)
  --scale N      large: values are N times as large, and the keys fewer; up to 100 (1)
  --seed N       workloads: seed of keys and values; pairs: the first seed (1)
  --parallel N   faults: clusters that run concurrently (1); pairs: seeds (1); steady: starts (1)
  --warm N       faults: puts of each client before the fault; published rows name another number (800)
  --dir D        where the data directories go (the temporary directory)
  --update-docs  writes the results into the manual; with faults and scenarios, --only replaces single rows
  --update-readme  measures nothing, and derives the README's table from the pages again
  --smoke        every row once and tiny, but only one fault: checks the program, measures nothing`;

const PARTS = [
  "steady",
  "curve",
  "day",
  "workloads",
  "scenarios",
  "distant",
  "observer",
  "backup",
  "history",
  "builds",
  "large",
  "compiler",
  "faults",
  "pairs",
] as const;
/** A fault outlasts the leases' TTL of 8 s. */
const SECONDS = { round: { full: 0.2, smoke: 0.01 }, fault: { full: 12, smoke: 2 } };
const SMOKE_FAULT = "stalled-wal-leader";
/** A smoke run of the steady state has no pauses, but one window after the first minute. */
const SMOKE = { starts: 1, duration: 70, nodes: 10, rounds: 1, keys: 1000 };
const SIZES = { full: "2,8,32", smoke: "0.01" };
const LOADS = { full: "100,1000,5000", smoke: "10,20" };
const SCALE_MAX = 100;
const TEXT = { type: "string" } as const;
const SWITCH = { type: "boolean", default: false } as const;
/** Published figures have the default of each of these. */
const FIXED_IN_DOCS = [
  "subject",
  "against",
  "only",
  "tls",
  "members",
  "keys",
  "scale",
  "seconds",
  "smoke",
  "shipped",
  "parallel",
] as const;
/** The parts that may publish with such an option nevertheless. */
const FREE_IN_DOCS: Readonly<Record<string, readonly (string | undefined)[]>> = {
  only: ["faults", "scenarios", "large"],
  against: ["builds", "large", "day", "workloads", "scenarios"],
};

export interface Options {
  readonly parts: readonly (typeof PARTS)[number][];
  /** The subject, then the references. */
  readonly commands: readonly ServerCommand[];
  readonly baseline: ServerCommand | undefined;
  readonly comparesRedirect: boolean;
  readonly only: string | undefined;
  readonly starts: number | undefined;
  readonly duration: number | undefined;
  readonly nodes: number | undefined;
  /** In ascending order. */
  readonly loads: readonly number[];
  readonly isSecure: boolean;
  readonly rounds: number | undefined;
  readonly seconds: number;
  readonly parallel: number | undefined;
  readonly warmPuts: number | undefined;
  readonly members: number;
  readonly keys: number;
  readonly gigabytes: readonly number[];
  readonly scale: number;
  readonly seed: number;
  readonly parentDir: string;
  readonly isSmoke: boolean;
  readonly listsRows: boolean;
  readonly updatesDocs: boolean;
  /** Aborted by SIGINT and SIGTERM. */
  readonly signal: AbortSignal;
}

const FLAGS = {
  subject: TEXT,
  against: { ...TEXT, multiple: true },
  baseline: TEXT,
  redirect: SWITCH,
  only: TEXT,
  starts: TEXT,
  duration: TEXT,
  nodes: TEXT,
  loads: TEXT,
  rounds: TEXT,
  seconds: TEXT,
  members: TEXT,
  keys: TEXT,
  sizes: TEXT,
  scale: TEXT,
  seed: TEXT,
  parallel: TEXT,
  warm: TEXT,
  dir: TEXT,
  list: SWITCH,
  tls: SWITCH,
  shipped: SWITCH,
  smoke: SWITCH,
  "update-docs": SWITCH,
} as const;

/** Servers with equal names are numbered. */
function serversNamed(texts: readonly string[]): ServerCommand[] {
  const servers = texts.filter((text) => text !== "none").map(serverNamed);
  return servers.map((server, at) => {
    const isRepeated = servers.findIndex(({ name }) => name === server.name) < at;
    return isRepeated ? { ...server, name: `${server.name} #${at + 1}` } : server;
  });
}

/** In ascending order, and each only once. */
function numbersOf(flag: string, text: string, areWhole: boolean): number[] {
  const numbers = [...new Set(text.split(",").map(Number))].sort((a, b) => a - b);
  const isAllowed = areWhole ? Number.isInteger : Number.isFinite;
  if (numbers.every((value) => value > 0 && isAllowed(value))) return numbers;
  throw new Error(`--${flag} must be positive ${areWhole ? "whole " : ""}numbers`);
}

export function readOptions(args: string[], signal: AbortSignal): Options {
  const { values, positionals } = parseArgs({ args, allowPositionals: true, options: FLAGS });
  const positive = (flag: keyof typeof values, step = 1): number | undefined => {
    if (values[flag] === undefined) return undefined;
    const value = Number(values[flag]);
    if (value > 0 && (step === 0 || value % step === 0)) return value;
    throw new Error(
      `--${flag} must be a positive ${step === 0 ? "number" : `multiple of ${step}`}`,
    );
  };
  const part = PARTS.find((name) => name === positionals.join(" "));
  if (positionals.length > 0 && part === undefined) {
    throw new Error(`there is no part "${positionals.join(" ")}"; there are ${PARTS.join(", ")}`);
  }
  const changed = FIXED_IN_DOCS.find((flag) => values[flag] && !FREE_IN_DOCS[flag]?.includes(part));
  if (values["update-docs"] && changed) throw new Error(`--update-docs excludes --${changed}`);
  if (values["update-docs"] && (part === "pairs" || part === "compiler")) {
    throw new Error(`the results of "${part}" are not in the manual, so it has no --update-docs`);
  }
  if (values["update-docs"] && (part === "steady" || part === "builds")) {
    console.error(`Warning: "${part}" no longer changes the manual; use "curve --update-docs".`);
  }
  // The flags of a server may contain commas.
  const against = (values.against ?? (part === "builds" ? [] : ["etcd"])).flatMap((text) =>
    text.includes(" ") ? [text] : text.split(","),
  );
  if (against.length > 1 && (part === "faults" || part === "pairs")) {
    throw new Error(`${part} have one reference: give --against once`);
  }
  const publishesFirst = part === "day" || part === "workloads" || part === "scenarios";
  if (values["update-docs"] && publishesFirst && against[0] !== "etcd") {
    throw new Error(
      `${part} --update-docs publishes its first reference: begin --against with etcd`,
    );
  }
  if (part !== "faults" && (values.redirect || values.baseline !== undefined)) {
    throw new Error("--redirect and --baseline are only for faults");
  }
  const commands = values.list ? [] : serversNamed([values.subject ?? "etcdx", ...against]);
  const smoke: Partial<typeof SMOKE> = values.smoke ? SMOKE : {};
  const seconds = part === "faults" ? SECONDS.fault : SECONDS.round;
  const size = values.smoke ? "smoke" : "full";
  const scale = positive("scale") ?? 1;
  if (scale > SCALE_MAX) throw new Error(`--scale must be at most ${SCALE_MAX}`);
  return {
    parts: part === undefined ? ["steady", "workloads", "scenarios"] : [part],
    commands: values.shipped ? commands.map(shipped) : commands,
    baseline: values.baseline === undefined ? undefined : serverNamed(values.baseline),
    comparesRedirect: values.redirect,
    only: values.only ?? (values.smoke && part === "faults" ? SMOKE_FAULT : undefined),
    starts: positive("starts") ?? smoke.starts,
    duration: positive("duration", 10) ?? smoke.duration,
    nodes: positive("nodes") ?? smoke.nodes,
    loads: numbersOf("loads", values.loads ?? LOADS[size], true),
    isSecure: values.tls,
    rounds: positive("rounds") ?? smoke.rounds,
    seconds: positive("seconds", 0) ?? seconds[size],
    parallel: positive("parallel"),
    warmPuts: positive("warm"),
    members: positive("members") ?? 3,
    keys: positive("keys", 100) ?? smoke.keys ?? 100_000,
    gigabytes: numbersOf("sizes", values.sizes ?? SIZES[size], false),
    scale,
    seed: positive("seed") ?? 1,
    parentDir: values.dir ?? tmpdir(),
    isSmoke: values.smoke,
    listsRows: values.list,
    updatesDocs: values["update-docs"] && part !== "steady",
    signal,
  };
}
