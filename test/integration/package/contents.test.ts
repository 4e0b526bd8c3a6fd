// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runNpm } from "../../../scripts/run-npm.ts";
import { deadLinks } from "../../release/documents.ts";

const root = join(import.meta.dirname, "../../..");
const outside = [
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "LICENSE",
  "NOTICE",
  "README.md",
  "SECURITY.md",
  "bin/code-cache.js",
  "bin/compile-cache.js",
  "bin/etcd",
  "bin/etcdctl",
  "bin/etcdutl",
  "bin/etcdx",
  "bin/launch.js",
  "bin/package.json",
  "bin/portable/etcd.js",
  "bin/portable/etcdctl.js",
  "bin/portable/etcdutl.js",
  "bin/portable/etcdx.js",
  "oclif.manifest.json",
  "openapi/rpc.swagger.json",
  "openapi/v3election.swagger.json",
  "openapi/v3lock.swagger.json",
  "package.json",
];
/**
 * Programs, their threads and shared parts, with source maps; declarations; licences; the field tables of Kubernetes.
 */
const built =
  /^dist\/(?:[\w-]+\.c?js(?:\.map)?|types\/[\w/-]+\.d\.c?ts|bundled-licences\.txt|bundled-packages\.json|fields\.json\.br)$/;
/** The manual, and the files to which it links. */
const documentation = /^(?:docs|deploy|proto)\/|^(?:bench|test)\/.*\.(?:md|svg)$/;

test("the package holds what runs, its declarations, a manual whose links resolve, and nothing else", () => {
  const text = runNpm(["pack", "--dry-run", "--json", "--ignore-scripts"]);
  const paths = [...text.matchAll(/"path": "([^"]+)"/g)].map(([, path = ""]) => path);
  expect(() => JSON.parse(text)).not.toThrow();
  const others = paths.filter((path) => !path.startsWith("dist/") && !documentation.test(path));
  expect(others.sort()).toEqual(outside);
  expect(paths).toEqual(expect.arrayContaining(["docs/README.md", "deploy/Dockerfile"]));
  expect(deadLinks(root, paths), 'add the targets to "files" in package.json').toEqual([]);
  expect(paths.filter((path) => path.startsWith("dist/") && !built.test(path))).toEqual([]);
  expect(paths).toEqual(
    expect.arrayContaining(
      [
        "main.cjs",
        "member.cjs",
        "client.js",
        "client.cjs",
        "embed.js",
        "embed.cjs",
        "member.cjs.map",
      ].map((n) => `dist/${n}`),
    ),
  );
});

test("the file that every command loads contains neither the server nor a cipher", () => {
  const { sources } = JSON.parse(readFileSync(join(root, "dist/main.cjs.map"), "utf8"));
  expect(
    sources.filter((path: string) => /src\/server\/assembly|age-encryption/.test(path)),
  ).toEqual([]);
});

test("a probe loads neither the store nor etcdutl", () => {
  const { sources } = JSON.parse(readFileSync(join(root, "dist/probe.cjs.map"), "utf8"));
  expect(sources).toContain("../src/commands/ctl/endpoint/health.ts");
  expect(sources.filter((path: string) => /core\/backend|commands\/util/.test(path))).toEqual([]);
});

test("what is bundled is not installed a second time", () => {
  const { dependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const bundled = readFileSync(join(root, "dist/bundled-licences.txt"), "utf8").split("\n");
  const twice = Object.keys(dependencies).filter((name) =>
    bundled.some((line) => line.startsWith(`${name} `)),
  );
  expect(twice, "these belong to devDependencies").toEqual([]);
});

test("the licence file has the notices of bundled packages, beside their licences", () => {
  const text = readFileSync(join(root, "dist/bundled-licences.txt"), "utf8");
  for (const name of ["es-toolkit", "pprof-format"]) {
    expect(text).toContain(readFileSync(join(root, "node_modules", name, "NOTICE"), "utf8").trim());
  }
});

test("the licence file names the packages that a bundled package has inside", () => {
  const text = readFileSync(join(root, "dist/bundled-licences.txt"), "utf8");
  expect(text).toMatch(/^brace-expansion \d/m);
});
