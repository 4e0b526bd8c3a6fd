// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// The text that a release changes. `.ci/release` builds whole releases.

import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { compress, setAddresses } from "../../../scripts/release/package.ts";
import { setVersion, VERSIONED_FILES } from "../../../scripts/release/version.ts";
import { ETCDX_VERSION } from "../../../src/api/versions.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const root = join(import.meta.dirname, "../../..");
const read = (folder: string, path: string): string => readFileSync(join(folder, path), "utf8");
const versioned = (folder: string): string[] => VERSIONED_FILES.map((path) => read(folder, path));

function copyOfCheckout(): string {
  const folder = tempDir();
  for (const path of [...VERSIONED_FILES, "deploy"])
    cpSync(join(root, path), join(folder, path), { recursive: true });
  writeFileSync(join(folder, "CHANGELOG.md"), "# Changes\n\n## Unreleased\n\n## 0.1.0\n");
  return folder;
}

test("a new version reaches every file, and the checkout has one version in all of them", () => {
  const folder = copyOfCheckout();
  setVersion(folder, "0.1.0");
  expect(read(folder, "CHANGELOG.md")).toContain("## Unreleased");
  setVersion(folder, "71.82.93");
  expect(read(folder, "CHANGELOG.md")).toBe("# Changes\n\n## 71.82.93\n\n## 0.1.0\n");
  for (const text of versioned(folder)) expect(text).toContain("71.82.93");
  expect(JSON.parse(read(folder, "package-lock.json")).packages[""].version).toBe("71.82.93");
  expect(versioned(folder).map((text) => text.replaceAll("71.82.93", ETCDX_VERSION))).toEqual(
    versioned(root),
  );
});

test("no file changes if one of them has lost its place for the version", () => {
  const folder = copyOfCheckout();
  writeFileSync(join(folder, "docs/running.md"), "");
  expect(() => setVersion(folder, "71.82.93")).toThrow("docs/running.md has no match");
  expect(read(folder, "package.json")).toBe(read(root, "package.json"));
  expect(() => setVersion(folder, "v1.2.3")).toThrow("give three numbers");
});

test("the published files get the addresses of the repository and the image", () => {
  const folder = copyOfCheckout();
  setAddresses(folder, {
    repository: "https://git.example.com/a/b",
    image: "images.example.com/a/b",
  });
  const files = `https://git.example.com/a/b/blob/v${ETCDX_VERSION}/`;
  expect(read(folder, "deploy/prometheus-alerts.yml")).toContain(
    `runbook_url: ${files}docs/alerts.md#`,
  );
  expect(parse(read(folder, "deploy/helm/etcdx/values.yaml"))).toMatchObject({
    image: { repository: "" },
    prometheusRule: { runbookPrefix: files },
  });
  expect(parse(read(folder, "deploy/helm/etcdx/Chart.yaml")).annotations.image).toBe(
    "images.example.com/a/b",
  );
  expect(read(folder, "deploy/kubernetes.yaml")).not.toMatch(/image: etcdx/);
});

test.each(["077", "000"])("an archive's modes do not depend on the umask %s", (umask) => {
  const allowed = 0o777 & ~Number.parseInt(umask, 8);
  const folder = tempDir();
  for (const [name, mode] of Object.entries({ program: 0o777, text: 0o666 })) {
    writeFileSync(join(folder, name), "");
    chmodSync(join(folder, name), mode & allowed);
  }
  chmodSync(folder, allowed);
  const file = join(tempDir(), "archive.tgz");
  compress(folder, file);
  const modes = execFileSync("tar", ["-tvzf", file], { encoding: "utf8" }).match(/^\S+/gm);
  expect(modes).toEqual(["drwxr-xr-x", "-rwxr-xr-x", "-rw-r--r--"]);
});

test.each([
  ["is ready", "71.82.93", "## 71.82.93", 0],
  ["has another version", "71.82.92", "## 71.82.93", 1],
  ["has no release notes", "71.82.93", "## 71.82.92", 1],
])("the workflow checks a tagged commit that %s", (_, version, heading, status) => {
  const cwd = copyOfCheckout();
  writeFileSync(join(cwd, "CHANGELOG.md"), `# Changes\n\n${heading}\n`);
  setVersion(cwd, version);
  execFileSync("sh", ["-c", "git init --quiet && git add ."], { cwd });
  setVersion(cwd, "71.82.93");
  const steps: { name?: string; run?: string }[] = parse(
    read(root, ".github/workflows/release.yml"),
  ).jobs.build.steps;
  const checks = steps.filter(({ name }) => name?.startsWith("Check that the tagged commit"));
  const script = checks.map(({ run }) => run).join("\n");
  const env = { PATH: process.env["PATH"], VERSION: "71.82.93" };
  expect(spawnSync("bash", ["-ec", script], { cwd, env }).status).toBe(status);
});

test("the workflow can be started by hand, and then runs no job that may write", () => {
  const { on, permissions, jobs } = parse(read(root, ".github/workflows/release.yml"));
  expect([Object.keys(on), permissions]).toEqual([
    ["push", "workflow_dispatch"],
    { contents: "read" },
  ]);
  const writing = Object.values<object>(jobs).filter((job) => "permissions" in job);
  expect(writing).toMatchObject([{ if: "github.event_name == 'push'" }]);
});

test.each([
  [[], "give one version"],
  [["x", "--arch=riscv"], "choose from amd64, arm64"],
  [["x", "--repository=git@example.com:a/b"], "address of a web page"],
  [["x", "--image=a/b:1"], "without a tag"],
])("the command rejects %j", (words, message) => {
  const { status, stderr } = spawnSync(process.execPath, [
    join(root, "scripts/release/main.ts"),
    ...words,
  ]);
  expect({ status, stderr: String(stderr) }).toEqual({
    status: 1,
    stderr: expect.stringContaining(message),
  });
});
