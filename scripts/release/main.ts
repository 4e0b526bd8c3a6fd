// SPDX-License-Identifier: Apache-2.0

/** Sets the version and builds all files of a release. docs/dev/releasing.md describes them. It publishes nothing. */
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { errorText } from "../../src/base/error-text.ts";
import { bundledPackages, type Component } from "./components.ts";
import { buildImage, canBuildImage, requireBuildah } from "./image.ts";
import { compress, packChart, setAddresses, stagePackage } from "./package.ts";
import { sbomText } from "./sbom.ts";
import { buildTarball, chooseArchitectures } from "./tarball.ts";
import { setVersion } from "./version.ts";

const root = join(import.meta.dirname, "../..");
const USAGE = `usage: npm run release -- VERSION [flags]
  --arch=NAME        only amd64 or arm64
  --repository=URL   the repository's web page, for the links of the alerts
  --image=NAME       the published image, for the chart and the manifest
  --base=IMAGE       the base of the image, in place of debian:bookworm-slim
  --no-image         without the image, which needs buildah`;

function readOptions() {
  const text = { type: "string" } as const;
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      arch: { ...text, multiple: true, default: [] },
      repository: text,
      image: text,
      base: text,
      "no-image": { type: "boolean", default: false },
    },
  });
  const [version] = positionals;
  if (version === undefined || positionals.length > 1)
    throw new Error(`give one version\n${USAGE}`);
  const { image, base } = values;
  const repository = values.repository?.replace(/(?:\.git)?\/?$/, "");
  if (repository !== undefined && !/^https?:\/\/[\w.:~/-]+$/.test(repository)) {
    throw new Error(
      `--repository must be the http or https address of a web page, not "${repository}"`,
    );
  }
  if (image !== undefined && !/^(?:[a-z\d.-]+(?::\d+)?\/)?[a-z\d._/-]+$/.test(image)) {
    throw new Error(`--image must be a name in lower case and without a tag, not "${image}"`);
  }
  const architectures = chooseArchitectures(values.arch);
  return { version, architectures, repository, image, base, hasImage: !values["no-image"] };
}

type Options = ReturnType<typeof readOptions>;

function buildFiles(options: Options, stage: string, output: string): void {
  const { version } = options;
  const path = (suffix: string): string => join(output, `etcdx-${version}${suffix}`);
  const writeSbom = (suffix: string, components: readonly Component[]): void =>
    writeFileSync(path(`${suffix}.cdx.json`), sbomText(version, components));
  const staged = stagePackage(stage);
  setAddresses(staged, options);
  compress(staged, path(".tgz"));
  writeSbom("", bundledPackages(staged));
  packChart(staged, path("-chart.tgz"));
  for (const architecture of options.architectures) {
    const { components } = buildTarball(staged, architecture, output);
    writeSbom(`-linux-${architecture}`, components);
    if (!options.hasImage || !canBuildImage(architecture)) continue;
    const debian = buildImage(path(`-image-${architecture}.tar`), {
      ...options,
      architecture,
      output,
    });
    writeSbom(`-image-${architecture}`, [...components, ...debian]);
  }
}

/** In the format of `sha256sum`. Only a complete release has this file. */
function writeChecksums(output: string): void {
  const lines = readdirSync(output)
    .sort()
    .map(
      (name) =>
        `${createHash("sha256")
          .update(readFileSync(join(output, name)))
          .digest("hex")}  ${name}\n`,
    );
  writeFileSync(join(output, "SHA256SUMS"), lines.join(""));
}

function reportOmissions({ architectures, hasImage, repository }: Options): void {
  for (const architecture of architectures.filter((name) => hasImage && !canBuildImage(name))) {
    console.error(`There is no image for ${architecture}: it needs qemu-user-static.`);
  }
  if (repository === undefined) {
    console.error(
      "Without --repository, each alert's runbook_url is a path in the release, not a link.",
    );
  }
}

function release(options: Options): void {
  if (options.hasImage) requireBuildah();
  setVersion(root, options.version);
  const output = join(root, "release", options.version);
  rmSync(output, { recursive: true, force: true });
  mkdirSync(output, { recursive: true });
  const stage = mkdtempSync(join(tmpdir(), "etcdx-release-"));
  try {
    buildFiles(options, stage, output);
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
  writeChecksums(output);
  for (const name of readdirSync(output).sort()) console.log(join(output, name));
  reportOmissions(options);
}

try {
  release(readOptions());
} catch (error) {
  console.error(`Error: ${errorText(error)}`);
  process.exitCode = 1;
}
