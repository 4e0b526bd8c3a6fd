// SPDX-License-Identifier: Apache-2.0
// @module-tag clients

/**
 * Runs every command line with our client program and with the genuine etcdctl, each with its own
 * genuine server with the same history, and compares output, errors and exit code byte for byte.
 * Unavoidable differences are masked: times, ports, addresses in memory, and the text of help.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { genuineCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import type { CompareCase } from "./compare-case.ts";
import { compareCases } from "./compare-cases.ts";
import { withoutCallerPositions } from "./go-callers.ts";
import { type Outcome, type RunOptions, runExactCtl, runOther } from "./run-ctl.ts";

const etcdctl = join(import.meta.dirname, "../../interop/bin/etcdctl");
const command = genuineCommand();
const available = command !== undefined && existsSync(etcdctl);

// Gives both servers the same member and cluster IDs, whatever their ports.
const SAME_IDS = [
  "--initial-advertise-peer-urls=http://127.0.0.1:2",
  "--initial-cluster=m1=http://127.0.0.1:2",
];

function mask(text: string, server: ServerProcess): string {
  // The duration of a check affects the width of its table's columns.
  const plain = text.includes(" TOOK ")
    ? text.replace(/ +/g, " ").replace(/(?:\xe2\x94\x80)+/g, "-")
    : text;
  return (
    withoutCallerPositions(plain)
      .replaceAll(server.endpoint, "<endpoint>")
      .replace(/"ts":"[^"]*"/g, '"ts":"<time>"')
      .replace(/etcd-endpoints:\/\/0x[0-9a-f]+/g, "etcd-endpoints://<address>")
      .replace(/(memory used : )-?[0-9.]+/, "$1<size>")
      .replace(/^.*[0-9]+ p\/s\n?/m, "")
      .replace(/(with revision )\d+/g, "$1<revision>")
      .replace(/LocalAddr: '127\.0\.0\.1:\d+'/g, "LocalAddr: '<local>'")
      // etcdctl logs the value of an unknown variable, and we do not.
      .replace(/("environment-variable":"\w+)=[^"]*/g, "$1")
      .replace(/,"stacktrace":"[^"]*"/g, "")
      // Output of stty, which etcdctl calls to hide passwords even without a terminal.
      .replace(/^stty: .*\n/gm, "")
      .replace(/(took = |"took":"|"Took" : |\]\. took |\x82 )[0-9.]+(?:[mµ]?s|Âµs)\b/g, "$1<took>")
  );
}

/** Everything before the first line of help. */
function beforeUsage(text: string): string {
  const index = text.search(/^Usage:$/m);
  return index === -1 ? text : text.slice(0, index);
}

function comparable(outcome: Outcome, server: ServerProcess, item: CompareCase): Outcome {
  const stdout = mask(outcome.stdout, server);
  const stderr = mask(outcome.stderr, server);
  if (item.usage !== true) return { code: outcome.code, stdout, stderr };
  // If a command prints its help to standard output, that starts with its description.
  const helped = /^Usage:$/m.test(stdout);
  return { code: outcome.code, stdout: helped ? "<help>" : stdout, stderr: beforeUsage(stderr) };
}

function place(item: CompareCase, server: ServerProcess): { words: string[]; options: RunOptions } {
  const fill = (text: string): string => text.replaceAll("@", server.endpoint);
  const words = item.line.map(fill);
  if (item.bare !== true) words.unshift("--endpoints", server.endpoint);
  // Etcdctl looks for stty.
  const environment = Object.fromEntries(
    Object.entries({ PATH: "/usr/bin:/bin", ...item.environment }).map(([key, value]) => [
      key,
      fill(value),
    ]),
  );
  return {
    words,
    options: { environment, ...(item.stdin === undefined ? {} : { stdin: item.stdin }) },
  };
}

const named = compareCases.map((item, index) => ({ item, name: caseName(item, index) }));

// Cases depend on earlier ones, so it is not possible to run a sample.
const runs =
  orLeftOut(available, "genuine etcd is not built: npm run interop:build") &&
  orLeftOut(isThorough, "THOROUGH=1 runs them, as a step of CI does");
describe.runIf(runs)("our etcdctl beside the genuine one", () => {
  let ours: ServerProcess;
  let theirs: ServerProcess;

  beforeAll(async () => {
    if (command === undefined) return;
    [ours, theirs] = await Promise.all([
      ServerProcess.start(command, { args: SAME_IDS }),
      ServerProcess.start(command, { args: SAME_IDS }),
    ]);
  });

  afterAll(async () => {
    await Promise.all([ours.dispose(), theirs.dispose()]);
  });

  test.each(named)("$name", async ({ item }) => {
    const server = needsOneServer(item) ? theirs : ours;
    const own = place(item, server);
    const genuine = place(item, theirs);
    const running = runOther([etcdctl], genuine.words, genuine.options);
    // Only programs that wait for their timeout run at the same time.
    if (!item.line.includes("--command-timeout")) await running;
    const mine = await runExactCtl(own.words, own.options);
    const expected = await running;
    expect(comparable(mine, server, item)).toEqual(comparable(expected, theirs, item));
  });
});

/**
 * The sizes of two stores differ although their contents agree, and so do the IDs of added members,
 * which etcd computes from the time.
 */
function needsOneServer({ line }: CompareCase): boolean {
  return line.includes("endpoint") || (line.includes("member") && line.includes("list"));
}

function caseName(item: CompareCase, index: number): string {
  const parts = [
    `${index}:`,
    ...Object.entries(item.environment ?? {}).map((pair) => pair.join("=")),
  ];
  const stdin = item.stdin === undefined ? [] : [`< ${JSON.stringify(item.stdin)}`];
  return [...parts, ...item.line.map((word) => word || "''"), ...stdin].join(" ");
}
