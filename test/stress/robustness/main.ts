// SPDX-License-Identifier: Apache-2.0
// etcd's own robustness suite with our server: clients write, read and watch while something happens to
// the members, and what they have seen must be possible. It needs Go.
//
//   npm run stress -- robustness                       etcd's known issues, then every failpoint
//   npm run stress -- robustness Snap Issue15271    the runs whose names match one of these
//   npm run stress -- robustness --except Snap      all other runs
//   npm run stress -- robustness --versions         clusters with etcd 3.6, and downgrades to it and back
//   npm run stress -- robustness --shipped          as `etcdx server`, with deploy/etcdx.yml and client threads
//   npm run stress -- robustness --build-only       fills Go's caches
//
// One at a time: the suite has fixed ports, from 20000 on.

import { parseArgs } from "node:util";
import { buildSuite, runSuite } from "./suite.ts";
import { type Run, repeatUnreached } from "./suite-log.ts";

const { values, positionals } = parseArgs({
  options: {
    versions: { type: "boolean", default: false },
    shipped: { type: "boolean", default: false },
    except: { type: "boolean", default: false },
    "build-only": { type: "boolean", default: false },
  },
  allowPositionals: true,
});
const tests = values.versions ? "TestVersions" : "TestRobustnessRegression|TestEveryFailpoint";
const patternOf = (names: readonly string[]): string => `^(${tests})$/(${names.join("|")})`;

async function runAll(wanted: readonly string[]): Promise<readonly Run[]> {
  const skipped = values.except ? patternOf(positionals) : "";
  const { runs } = await runSuite(patternOf(wanted), skipped, values.shipped, (name) => {
    console.log(`  ${new Date().toISOString().slice(11, 19)} ${name}`);
  });
  for (const { name, seconds, verdict, errors } of runs) {
    if (verdict === "passed") continue;
    console.log([`${name}: ${verdict} after ${seconds} s`, ...errors.slice(0, 10)].join("\n    "));
  }
  return runs;
}

console.log("building the server with failpoints, and the suite");
buildSuite(values.shipped);
if (values["build-only"]) process.exit(0);

const all = await repeatUnreached(await runAll(values.except ? [] : positionals), (names) => {
  console.log(`repeating what was not reached: ${names.join(", ")}`);
  return runAll(names.map((name) => `^${name}$`));
});
const count = (wanted: Run["verdict"]): number =>
  all.filter(({ verdict }) => verdict === wanted).length;
console.log(
  `robustness: ${count("passed")} passed, ${count("violated")} violated, ` +
    `${count("failed")} failed, ${count("not reached")} not reached`,
);
process.exitCode = all.length > 0 && count("passed") === all.length ? 0 : 1;
