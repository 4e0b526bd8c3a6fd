// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { GROUPS } from "../../support/harness/tags.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const root = join(import.meta.dirname, "../../..");

/** The first two steps meet at a named pipe, so they pass only if their lanes run concurrently. */
const STEPS = `
cd "$(dirname "$CI_STEPS")" && mkfifo pipe
say() { echo "$1"; }
stage setup first
step send 1 bash -c 'echo hello >pipe'
lane
step receive 1 cat pipe
stage gate second
step check "\${MINUTES:-1}" bash -c "\${CHECK:-true}"
step files 1 say " ✓ |unit| src/a.test.ts (2 tests) 12345ms"
stage gate later
\${LATER:-}
stage store third
scope groups
step tools 1 true
scope store
step rest 1 bash -c "\${CHECK:-true}"
stage clients fourth
step other 1 true
`;

function run(words: readonly string[], variables: Readonly<Record<string, string>> = {}) {
  const CI_STEPS = join(tempDir(), "steps");
  writeFileSync(CI_STEPS, STEPS);
  const env = { ...process.env, CI_STEPS, ...variables };
  const done = spawnSync(join(root, ".ci/run"), words, { env, encoding: "utf8" });
  const rows = done.stdout.matchAll(/^ +\d+ s {2}(passed|FAILED|skipped|not run) +(\S+)$/gm);
  const results = [...rows].map(([, result, name]) => `${name} ${result}`);
  return { ...done, results, last: done.stdout.trimEnd().split("\n").at(-1) };
}

test("the gate and each group run the setup and their own stages", () => {
  const gate = run([]);
  expect(gate).toMatchObject({ status: 0, last: "4 passed, 0 failed" });
  expect(gate.stdout).toContain("[receive] hello\n");
  expect(gate.stdout).toContain(" 12 s  src/a.test.ts\n");
  expect(run(["store"])).toMatchObject({
    status: 0,
    results: ["send passed", "receive passed", "tools passed", "rest passed"],
  });
  expect(run(["clients", "store"]).last).toBe("5 passed, 0 failed");
});

test.each([
  ["fails", { CHECK: "false" }],
  ["takes too long", { CHECK: "cat pipe", MINUTES: "0.001" }],
])("the run stops after the stage of a step that %s", (_, variables) => {
  const { status, results, last } = run([], { ...variables, LATER: "step later 1 true" });
  expect(results.slice(2)).toEqual(["check FAILED", "files passed", "later not run"]);
  expect([status, last]).toEqual([1, "3 passed, 1 failed"]);
});

test.each([0, 69])("a step that skips and exits with %i fails every run but the gate", (code) => {
  const variables = { CHECK: `echo SKIPPED: it needs root; exit ${code}` };
  const gate = run([], variables);
  expect(gate).toMatchObject({ status: 0, last: "3 passed, 0 failed, 1 skipped" });
  expect(gate.stdout).toContain("=== what check skipped\nSKIPPED: it needs root\n");
  expect(run(["store"], variables)).toMatchObject({
    status: 1,
    last: "3 passed, 0 failed, 1 skipped",
  });
  expect(run(["check"], variables)).toMatchObject({ status: 1, results: ["check skipped"] });
});

test.each(["echo SKIPPED: a part; false", "exit 69"])("a step fails with `%s`", (CHECK) => {
  expect(run(["check"], { CHECK }).results).toEqual(["check FAILED"]);
});

test.each([
  ["runs", 0],
  ["needs root", 69],
  ["renamed", 1],
  ["needs root|fails", 1],
])("Vitest with FORBID_SKIPS and -t '%s' exits with %i", (title, status) => {
  const directory = tempDir();
  const tests = `test("runs", () => {}); test.skip("needs root"); test("fails", () => expect.fail());`;
  const reporter = JSON.stringify(join(root, "test/support/harness/left-out-reporter.ts"));
  writeFileSync(join(directory, "a.test.js"), tests);
  writeFileSync(
    join(directory, "vitest.config.mjs"),
    `import { LeftOutReporter } from ${reporter};
    export default { test: { globals: true, reporters: [new LeftOutReporter()] } };`,
  );
  const words = [join(root, "node_modules/vitest/vitest.mjs"), "run", "-t", title];
  const env = { PATH: process.env["PATH"], FORBID_SKIPS: "1" };
  expect(spawnSync(process.execPath, words, { cwd: directory, env }).status).toBe(status);
});

test("a process that a step leaves behind does not keep the run waiting", () => {
  expect(run(["check"], { CHECK: "cat pipe &" }).results).toEqual(["check passed"]);
});

test("steps can be listed, and run by name", () => {
  expect(run(["--list"]).stdout).toMatch(/^setup +send\n(.*\n){5}clients +other\n$/);
  expect(run(["rest", "check"]).results).toEqual(["rest passed", "check passed"]);
  for (const words of [["rest", "typo"], ["store", "rest"], ["gate"], [""]])
    expect(run(words)).toMatchObject({ status: 2, stdout: "" });
});

test("every test file that .ci/steps names exists", () => {
  const text = readFileSync(join(root, ".ci/steps"), "utf8");
  const patterns = text.match(/\btest\/[\w/{},.-]+/g) ?? [];
  const listed = spawnSync("bash", ["-c", `echo ${patterns.join(" ")}`], { encoding: "utf8" });
  const paths = listed.stdout.trim().split(" ");
  expect(paths).toContain("test/interop/recovery/campaign.test.ts");
  expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([]);
});

test("each group has a tag, and a step that runs the tests with that tag", () => {
  const text = readFileSync(join(root, ".ci/steps"), "utf8");
  const tagged = text.matchAll(/^stage (\S+) .*\n(?:(?!stage).*\n)*?step .* tagged \1\b/gm);
  expect([...tagged].map(([, group]) => group)).toEqual(GROUPS);
});

test.each([
  ["false", 1],
  ["(exit 69)", 69],
  ["true", 0],
])("a table of commands goes on after `%s`, and exits with %i", (first, status) => {
  const script = `stage() { :; }; lane() { :; }; scope() { :; }; step() { :; }; source .ci/steps
    printf '%s\\n' "$0" 'echo next' | each_line`;
  expect(spawnSync("bash", ["-c", script, first], { cwd: root, encoding: "utf8" })).toMatchObject({
    status,
    stdout: expect.stringMatching(/\nnext\n$/),
  });
});
