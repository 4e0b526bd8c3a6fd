// SPDX-License-Identifier: Apache-2.0
//
// `npm run stress -- NAME [FLAG...]` starts one of the long runs that docs/dev/testing.md describes.

const PROGRAMS: ReadonlyMap<string, string> = new Map([
  ["chaos", "test/stress/chaos/main.ts"],
  ["damage", "test/stress/damage/main.ts"],
  ["flag-mutants", "test/integration/flags/mutants.ts"],
  ["fuzz", "test/stress/fuzz/main.ts"],
  ["joins", "test/interop/cluster/join-runs.ts"],
  ["kills", "test/integration/store/kill-runs.ts"],
  ["ledger", "test/stress/ledger/main.ts"],
  ["raft", "test/integration/conformance/raft/main.ts"],
  ["robustness", "test/stress/robustness/main.ts"],
  ["sim-mutants", "test/sim/mutants.ts"],
  ["snapshots", "test/stress/snapshots/main.ts"],
  ["soak", "test/stress/soak/main.ts"],
  ["space", "test/stress/space/main.ts"],
  ["top", "test/integration/top/drive/main.ts"],
  ["upgrade", "test/interop/cluster/rolling-upgrade.ts"],
]);

const [name = "", ...flags] = process.argv.slice(2);
const program = PROGRAMS.get(name);
if (program === undefined || process.execve === undefined) {
  const names = [...PROGRAMS.keys()].join(", ");
  console.error(`usage, on Linux: npm run stress -- NAME [FLAG...]\nNAME is one of: ${names}`);
  process.exit(2);
}
// The run replaces this process, so that it gets the signals on which it cleans up.
process.execve(process.execPath, [process.execPath, program, ...flags], process.env);
