// SPDX-License-Identifier: Apache-2.0
// npm run stress -- chaos [--minutes 10] [--seed N] [--members 3|5] [--mixed] [--majority 3.5] [--shipped] [--archive] [--bucket] [--only "a fault"]

import { parseArgs } from "node:util";
import {
  etcdxCommand,
  genuineCommand,
  peerCommands,
} from "../../support/harness/server-command.ts";
import { type FaultKind, faultKinds } from "./plan.ts";
import { runChaos } from "./run.ts";

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "10" },
    seed: { type: "string", default: String(Date.now() % 1_000_000) },
    members: { type: "string", default: "3" },
    mixed: { type: "boolean", default: false },
    majority: { type: "string" },
    shipped: { type: "boolean", default: false },
    archive: { type: "boolean", default: false },
    bucket: { type: "boolean", default: false },
    only: { type: "string", multiple: true, default: [...faultKinds] },
  },
});
const [minutes, seed, count] = [values.minutes, values.seed, values.members].map(Number);
if (!(Number(minutes) > 0 && Number(seed) >= 0 && Number(count) >= 3)) {
  throw new Error("--minutes, --seed and --members (3 or more) want numbers");
}
const kinds = values.only as FaultKind[];
const unknown = kinds.find((kind) => !faultKinds.includes(kind));
if (unknown !== undefined)
  throw new Error(`no fault "${unknown}"; there are: ${faultKinds.join(", ")}`);
const ours = etcdxCommand();
const majority =
  values.majority === undefined
    ? ours
    : peerCommands().find(({ name }) => name === `etcd ${values.majority}`);
// The run enables authentication, and a member that has lost its disk joins as a new one.
const allowing = values.majority?.endsWith(".0") ? ["--allow-unpatched-peers"] : [];
const minority = values.mixed ? genuineCommand() : { ...ours, words: [...ours.words, ...allowing] };
if (majority === undefined || minority === undefined)
  throw new Error("that release of etcd is not built: see npm run interop:build -- --older");
const commands = Array.from({ length: Number(count) }, (_, at) =>
  at % 2 === 0 ? majority : minority,
);

const interrupt = new AbortController();
process.once("SIGINT", () => interrupt.abort());
process.once("SIGTERM", () => interrupt.abort());
const story: string[] = [];
console.log(`chaos: seed ${seed}, ${minutes} min, ${commands.map(({ name }) => name).join(", ")}`);
try {
  const tally = await runChaos({
    seed: Number(seed),
    minutes: Number(minutes),
    commands,
    kinds,
    isShipped: values.shipped,
    hasArchive: values.archive || values.bucket,
    hasBucket: values.bucket,
    signal: interrupt.signal,
    say: (line) => {
      story.push(line);
      console.log(line);
    },
  });
  console.log(`${tally}\nchaos: ${tally.operations} operations, no violations`);
} catch (error) {
  console.error(error);
  // The signal also ends the programs that the checks run.
  const result = interrupt.signal.aborted ? "interrupted before a result" : "a violation";
  console.error(`chaos: ${result} with seed ${seed}, after these faults:\n${story.join("\n")}`);
  // Work that has missed its deadline would keep the process alive.
  process.stderr.write("", () => process.exit(1));
}
