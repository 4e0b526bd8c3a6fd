// SPDX-License-Identifier: Apache-2.0
// npm run stress -- soak [--minutes 10] [--share 0.8] [--seed N] [--subject etcdx|etcd|"a command line"]
// npm run stress -- soak --space [--rate 500] [--minutes 10] [--seed N]
// npm run stress -- soak --ageing-from DIRECTORY [--minutes 10]
// npm run stress -- soak --leaks [--only PATTERN] [--client-thread] [--scale 1]

import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { resolveServer } from "../../support/harness/server-command.ts";
import { runAgeing } from "./ageing/run.ts";
import { runLeaks } from "./leaks/run.ts";
import { judge } from "./report.ts";
import { runSoak } from "./soak.ts";
import { judgeSpace } from "./space-report.ts";

if (process.argv.includes("--leaks")) process.exit((await runLeaks()) ? 0 : 1);

const peakSeconds = 10;
const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "10" },
    share: { type: "string", default: "0.8" },
    space: { type: "boolean", default: false },
    "ageing-from": { type: "string" },
    rate: { type: "string", default: "500" },
    seed: { type: "string", default: String(Date.now() % 1_000_000) },
    subject: { type: "string", default: "etcdx" },
  },
});
const command = resolveServer(values.subject);
if (command === undefined) throw new Error(`the server ${values.subject} is not here`);
const minutes = Number(values.minutes);
const share = Number(values.share);
const seed = Number(values.seed);
const spaceRate = values.space ? Number(values.rate) : undefined;
if (!(minutes > 0) || !(Number(values.rate) > 0) || !(share > 0 && share <= 1) || !(seed >= 0)) {
  throw new Error("--minutes, --rate, --share (above 0, at most 1) and --seed want numbers");
}
if (values["ageing-from"] !== undefined) {
  const problems = await runAgeing(resolve(values["ageing-from"]), minutes);
  for (const problem of problems) console.log(`soak: ${problem}`);
  console.log(`soak: ${problems.length === 0 ? "passed" : "failed"}`);
  process.exit(problems.length === 0 ? 0 : 1);
}
const load = values.space ? `${spaceRate} calls/s of mixed sizes` : `${share} of the peak`;
console.log(`soak: ${command.name}, ${minutes} min at ${load}, seed ${seed}`);
let nextLineSeconds = 0;
const result = await runSoak({
  command,
  minutes,
  share,
  seed,
  peakSeconds,
  spaceRate,
  onSample: (sample) => {
    if (sample.seconds < nextLineSeconds) return;
    nextLineSeconds = sample.seconds + 25;
    const { loopDelayP99Ms: delay, store } = sample;
    console.log(
      `  ${sample.seconds.toFixed(0)} s: ${Math.round(sample.requestsPerSecond)} req/s, ` +
        `p99 ${sample.latencyP99Ms.toFixed(1)} ms, resident ${sample.residentMib.toFixed(0)} MiB ` +
        `(${sample.anonymousMib.toFixed(0)} of its own)` +
        (store === undefined
          ? ""
          : `, file ${store.fileMib.toFixed(0)} MiB (${store.usedMib.toFixed(0)} in use)`) +
        (delay === undefined ? "" : `, loop delay p99 ${delay.toFixed(1)} ms`),
    );
  },
});
const { lines, isPassed } = values.space ? judgeSpace(result) : judge(result);
if (!values.space) console.log(`soak: peak ${Math.round(result.peakPerSecond)} requests/s`);
for (const line of lines) console.log(`soak: ${line}`);
console.log(`soak: ${isPassed ? "passed" : "failed"}`);
process.exitCode = isPassed ? 0 : 1;
