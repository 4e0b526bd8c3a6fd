// SPDX-License-Identifier: Apache-2.0
// @module-tag release
//
// The files that `npm run release` has built for the checkout's version, as a user downloads them.
// RELEASE_REPOSITORY and RELEASE_IMAGE are the values that it got for --repository and --image.

import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { runNpm } from "../../scripts/run-npm.ts";
import { ETCDX_VERSION } from "../../src/api/versions.ts";
import { freePort } from "../support/harness/free-port.ts";
import { orLeftOut } from "../support/harness/left-out.ts";
import { tempDir } from "../support/harness/temp-dir.ts";
import { deadLinks, shippedPaths } from "./documents.ts";
import { followTutorial } from "./tutorial.ts";

const output = join(import.meta.dirname, "../../release", ETCDX_VERSION);
const artifact = (suffix: string): string => join(output, `etcdx-${ETCDX_VERSION}${suffix}`);
const machine = process.arch === "x64" ? "amd64" : process.arch;
const { RELEASE_REPOSITORY: repository, RELEASE_IMAGE: image } = process.env;
const runbook = `${repository === undefined ? "" : `${repository}/blob/v${ETCDX_VERSION}/`}docs/alerts.md#`;
const isInstalled = (program: string): boolean => spawnSync(program, ["version"]).status === 0;
const run = (file: string, ...words: string[]): string =>
  execFileSync(file, words, { encoding: "utf8", stdio: "pipe" });

let stage = "";
const unpacked = (name: "package" | "tarball", ...path: string[]): string =>
  join(stage, name, ...path);
const read = (name: "package" | "tarball", path: string): string =>
  readFileSync(unpacked(name, path), "utf8");

/** The name and version of each component in an SBOM. */
function componentsOf(suffix: string): string[] {
  const { components } = JSON.parse(readFileSync(artifact(`${suffix}.cdx.json`), "utf8"));
  return components.map(({ name, version }: Record<string, string>) => `${name} ${version}`);
}

beforeAll(() => {
  stage = mkdtempSync(join(tmpdir(), "etcdx-artifacts-"));
  for (const [name, suffix] of [
    ["package", ".tgz"],
    ["tarball", `-linux-${machine}.tar.gz`],
  ] as const) {
    mkdirSync(unpacked(name));
    run("tar", "-xzf", artifact(suffix), "--strip-components=1", "-C", unpacked(name));
  }
});
afterAll(() => rmSync(stage, { recursive: true, force: true }));

test("SHA256SUMS has the checksum of every other file", () => {
  const checked = execFileSync("sha256sum", ["--check", "SHA256SUMS"], {
    cwd: output,
    encoding: "utf8",
  });
  const files = readdirSync(output).filter((name) => name !== "SHA256SUMS");
  expect(checked).toBe(
    files
      .sort()
      .map((name) => `${name}: OK\n`)
      .join(""),
  );
  expect(files.filter((name) => !name.startsWith(`etcdx-${ETCDX_VERSION}`))).toEqual([]);
});

test.each(["package", "tarball"] as const)(
  "the %s has the manual and deploy/, and their links resolve",
  (name) => {
    const paths = shippedPaths(unpacked(name));
    expect(paths).toEqual(expect.arrayContaining(["deploy/etcdx.service", "LICENSE", "NOTICE"]));
    expect(deadLinks(unpacked(name), paths)).toEqual([]);
    const [{ rules }] = parse(read(name, "deploy/prometheus-alerts.yml")).groups;
    for (const { alert, annotations } of rules) {
      expect(annotations.runbook_url).toBe(`${runbook}${alert.toLowerCase()}`);
    }
  },
);

test("the tarball reports its version, and its help names its manual", () => {
  const etcdx = unpacked("tarball", "bin/etcdx");
  expect(run(etcdx, "--version")).toContain(`etcdx/${ETCDX_VERSION} `);
  const manual = /\nMANUAL\n +(.*)\n$/.exec(run(etcdx, "ctl", "get", "--help"))?.[1] ?? "";
  expect(readFileSync(manual, "utf8")).toBe(read("tarball", "docs/README.md"));
});

test("the tutorial works with the tarball, and without Node", { timeout: 600_000 }, () =>
  followTutorial(unpacked("tarball", "bin")),
);

test("the SBOM and the licence file name Node and every package whose code is in the tarball", () => {
  const library = unpacked("tarball", "lib/etcdx");
  const paths = readdirSync(library, { recursive: true, encoding: "utf8" });
  const installed = paths
    .filter((path) => /node_modules\/(?:@[^/]+\/)?[^/@.][^/]*\/package\.json$/.test(path))
    .map((path) => JSON.parse(readFileSync(join(library, path), "utf8")).name);
  const bundled = paths
    .filter((path) => /^dist\/[^/]+\.map$/.test(path))
    .flatMap((path): string[] => JSON.parse(readFileSync(join(library, path), "utf8")).sources)
    .flatMap((path) => /^.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []);
  const names = [...new Set([...installed, ...bundled, "node", "liblmdb", "lz4"])];
  expect(names).toEqual(expect.arrayContaining(["lmdb", "es-toolkit"]));
  const components = componentsOf(`-linux-${machine}`);
  const licences = read("tarball", "THIRD-PARTY.txt").split("\n");
  const missingIn = (lines: string[]): string[] =>
    names.filter((name) => !lines.some((line) => line.startsWith(`${name} `)));
  expect({ sbom: missingIn(components), licences: missingIn(licences) }).toEqual({
    sbom: [],
    licences: [],
  });
  const versions = JSON.parse(
    run(unpacked("tarball", "lib/node"), "-p", "JSON.stringify(process.versions)"),
  );
  expect(components).toEqual(
    expect.arrayContaining([`node ${versions.node}`, `openssl ${versions.openssl}`]),
  );
  expect(components.filter((line) => /^(?:vitest|esbuild) /.test(line))).toEqual([]);
});

test("npm installs the package, and its embedded server stores a key", () => {
  const folder = tempDir();
  runNpm(["install", "--prefer-offline", "--prefix", folder, artifact(".tgz")], folder);
  const program = `import { Etcd } from "etcdx/client"; import { startEtcd } from "etcdx/embed";
    const server = await startEtcd(); const etcd = new Etcd(server);
    await etcd.put("k", "stored"); console.log((await etcd.get("k")).text); etcd.close(); await server.stop();`;
  const options = { cwd: folder, encoding: "utf8" } as const;
  expect(execFileSync(process.execPath, ["--input-type=module", "-e", program], options)).toBe(
    "stored\n",
  );
  expect(run(join(folder, "node_modules/.bin/etcdx"), "--version")).toContain(
    `etcdx/${ETCDX_VERSION} `,
  );
});

test.runIf(orLeftOut(isInstalled("helm"), "helm is missing"))(
  "the chart refers to the release's image and runbook",
  () => {
    run("helm", "lint", "--strict", artifact("-chart.tgz"));
    const manifests = run(
      "helm",
      "template",
      "x",
      artifact("-chart.tgz"),
      "--set=prometheusRule.enabled=true,podMonitor.enabled=true",
    );
    expect(manifests).toContain(`${image ?? "etcdx"}:${ETCDX_VERSION}`);
    expect(manifests).toContain(`"runbook_url":"${runbook}etcdquorumlost"`);
  },
);

test.runIf(orLeftOut(isInstalled("buildah"), "buildah is missing"))(
  "the image serves clients as user 2379, from its compiled code",
  async () => {
    const container = run(
      "buildah",
      "from",
      "--quiet",
      `oci-archive:${artifact(`-image-${machine}.tar`)}`,
    ).trim();
    const imageId = run("buildah", "inspect", "--format={{.FromImageID}}", container).trim();
    try {
      const [client, peer] = [
        `http://127.0.0.1:${await freePort()}`,
        `http://127.0.0.1:${await freePort()}`,
      ];
      // A member would save its code in the empty cache, unless it has started from that of the image.
      const script = `export ETCDX_CACHE_DIR=$(mktemp -d)
      etcd --listen-client-urls=${client} --advertise-client-urls=${client} --listen-peer-urls=${peer} &
      etcdctl --endpoints=${client} --dial-timeout=60s --command-timeout=60s put k v && etcdx --version; status=$?
      kill -KILL $!; wait; [ ! -e $ETCDX_CACHE_DIR/member.code ] && exit $status`;
      const printed = run(
        "buildah",
        "run",
        "--network=host",
        "--user=2379",
        container,
        "--",
        "sh",
        "-c",
        script,
      );
      expect(printed).toContain(`OK\netcdx/${ETCDX_VERSION} `);
      expect(componentsOf(`-image-${machine}`).join("\n")).toMatch(/^node .*^libatomic1 /ms);
    } finally {
      run("buildah", "rm", container);
      run("buildah", "rmi", imageId);
    }
  },
);
