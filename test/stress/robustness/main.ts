// SPDX-License-Identifier: Apache-2.0
// etcd's own robustness suite with our server: clients write, read and watch while something happens to
// the members, and what they have seen must be possible. It needs Go.
//
//   npm run robustness                       etcd's known issues, then every failpoint
//   npm run robustness -- Snap Issue15271    the runs whose names contain one of these
//   npm run robustness -- --versions         clusters with etcd 3.6, and downgrades to it and back
//
// One at a time: the suite has fixed ports, from 20000 on.

import { parseArgs } from "node:util";
import { buildSuite, runSuite } from "./suite.ts";
import type { Run } from "./suite-log.ts";

/** So many runs may leave nothing proven because the machine is slow; more are no proof either. */
const NOT_REACHED_MAX = 3;

const { values, positionals } = parseArgs({
  options: { versions: { type: "boolean", default: false } },
  allowPositionals: true,
});
const tests = values.versions ? "TestVersions" : "TestRobustnessRegression|TestEveryFailpoint";

async function runAll(wanted: readonly string[]): Promise<readonly Run[]> {
  const { runs } = await runSuite(`^(${tests})$/(${wanted.join("|")})`, (name) => {
    console.log(`  ${new Date().toISOString().slice(11, 19)} ${name}`);
  });
  for (const { name, seconds, verdict, errors } of runs) {
    if (verdict === "passed") continue;
    console.log([`${name}: ${verdict} after ${seconds} s`, ...errors.slice(0, 10)].join("\n    "));
  }
  return runs;
}

console.log("building the server with failpoints, and the suite");
buildSuite();
const first = await runAll(positionals);
const isOver = ({ verdict }: Run): boolean => verdict === "passed" || verdict === "violated";
const again = first.filter((run) => !isOver(run)).map(({ name }) => `^${name}$`);
if (again.length > 0) console.log("a second try of what has proven nothing:");
const all = [...first.filter(isOver), ...(again.length > 0 ? await runAll(again) : [])];

const count = (wanted: Run["verdict"]): number =>
  all.filter(({ verdict }) => verdict === wanted).length;
const notReached = count("not reached");
console.log(
  `robustness: ${count("passed")} passed, ${count("violated")} violated, ` +
    `${count("failed")} failed, ${notReached} not reached`,
);
const isProven = count("passed") > 0 && notReached <= NOT_REACHED_MAX;
process.exitCode = isProven && count("violated") + count("failed") === 0 ? 0 : 1;
