// SPDX-License-Identifier: Apache-2.0

import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { ServerCommand } from "../test/support/harness/server-command.ts";
import { ROUND_SECONDS } from "./cluster/go-load.ts";
import { serverNamed, shipped } from "./servers.ts";

export const OUT_DIR = join(import.meta.dirname, "out");

export const USAGE = `npm run bench -- [PART] [options]
Without PART, the first three run.
  steady         three members under the fixed-rate load of a Kubernetes control plane
  workloads      etcd's Go client against three members, as fast as they respond
  scenarios      restarts, maintenance, memory, a flood
  faults         what clients see under one fault at a time; needs root
  pairs          where clients fare worse under a seed's one or two overlapping faults; needs root

  --subject S    etcdx (default), etcd, the path of a built checkout of etcdx, or of a program;
                 flags may follow, as in 'etcdx --client-threads=2'
  --against S    the reference, named the same way, or none (etcd)
  --only a,b     rows by name; a * stands for any text, as in 'list-*'
  --list         prints the rows
  --shipped      etcdx gets the settings of deploy/etcdx.yml; under faults it always does.
                 pairs: only with those, not also with the defaults
  --rounds N     rounds per server; the median counts (workloads 2, others 1); pairs: seeds
  --seconds N    length of a round on etcd and two cores (1.5), or of a fault (12)
  --members N    workloads: members of each cluster; the disk rows always have one (3)
  --keys N       size of the data set, a multiple of 100; lists and scenarios scale with it (100000)
  --seed N       workloads: seed of keys and values; pairs: the first seed (1)
  --parallel N   faults: rows that run concurrently (the number of CPUs); pairs: seeds (1)
  --dir D        where the data directories go (the temporary directory)
  --update-docs  writes the results into the manual; with faults, --only replaces single rows
  --smoke        everything once and tiny, but only one fault: checks the program, measures nothing`;

const PARTS = ["steady", "workloads", "scenarios", "faults", "pairs"] as const;
/** A fault outlasts the leases' TTL of 8 s. */
const SECONDS = { round: { full: ROUND_SECONDS, smoke: 0.03 }, fault: { full: 12, smoke: 2 } };
const SMOKE_FAULT = "stalled-wal-leader";
const TEXT = { type: "string" } as const;
const SWITCH = { type: "boolean", default: false } as const;
/** Published figures have the default of each of these. */
const FIXED_IN_DOCS = [
  "subject",
  "against",
  "members",
  "keys",
  "seconds",
  "smoke",
  "shipped",
] as const;

export interface Options {
  readonly parts: readonly (typeof PARTS)[number][];
  /** The subject, then the reference, if any. */
  readonly commands: readonly ServerCommand[];
  readonly only: string | undefined;
  readonly rounds: number | undefined;
  readonly seconds: number;
  readonly parallel: number | undefined;
  readonly members: number;
  readonly keys: number;
  readonly seed: number;
  readonly parentDir: string;
  readonly isSmoke: boolean;
  readonly listsRows: boolean;
  readonly updatesDocs: boolean;
  /** Aborted by SIGINT and SIGTERM. */
  readonly signal: AbortSignal;
}

export function readOptions(args: string[], signal: AbortSignal): Options {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      subject: TEXT,
      against: TEXT,
      only: TEXT,
      rounds: TEXT,
      seconds: TEXT,
      members: TEXT,
      keys: TEXT,
      seed: TEXT,
      parallel: TEXT,
      dir: TEXT,
      list: SWITCH,
      shipped: SWITCH,
      smoke: SWITCH,
      "update-docs": SWITCH,
    },
  });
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
  const fixed = part === "faults" ? FIXED_IN_DOCS : ([...FIXED_IN_DOCS, "only"] as const);
  const changed = fixed.find((flag) => values[flag]);
  if (values["update-docs"] && changed) throw new Error(`--update-docs excludes --${changed}`);
  if (values["update-docs"] && part === "pairs") throw new Error("pairs have no --update-docs");
  const names = values.list ? [] : [values.subject ?? "etcdx", values.against ?? "etcd"];
  const commands = names.filter((name) => name !== "none").map(serverNamed);
  const seconds = part === "faults" ? SECONDS.fault : SECONDS.round;
  return {
    parts: part === undefined ? ["steady", "workloads", "scenarios"] : [part],
    commands: values.shipped ? commands.map(shipped) : commands,
    only: values.only ?? (values.smoke && part === "faults" ? SMOKE_FAULT : undefined),
    rounds: positive("rounds") ?? (values.smoke ? 1 : undefined),
    seconds: positive("seconds", 0) ?? (values.smoke ? seconds.smoke : seconds.full),
    parallel: positive("parallel"),
    members: positive("members") ?? 3,
    keys: positive("keys", 100) ?? (values.smoke ? 1000 : 100_000),
    seed: positive("seed") ?? 1,
    parentDir: values.dir ?? tmpdir(),
    isSmoke: values.smoke,
    listsRows: values.list,
    updatesDocs: values["update-docs"],
    signal,
  };
}
