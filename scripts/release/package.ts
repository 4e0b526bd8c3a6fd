// SPDX-License-Identifier: Apache-2.0

/** The npm package, unpacked. The tarballs and the chart are made from it too. */
import { execFileSync } from "node:child_process";
import { copyFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { runNpm } from "../run-npm.ts";
import { replaced, versionOf } from "./version.ts";

const root = join(import.meta.dirname, "../..");
const CHART = "deploy/helm/etcdx";

/** Where a release is published. The sources name no address, so that a fork refers to itself. */
export interface Addresses {
  /** The web page of the repository, in which the release has the tag `v<version>`. */
  readonly repository?: string | undefined;
  /** The name of the image, without a tag. */
  readonly image?: string | undefined;
}

/** Builds the checkout, and returns the directory of the package below `stage`. */
export function stagePackage(stage: string): string {
  runNpm(["pack", "--pack-destination", stage]);
  execFileSync("tar", ["-xzf", join(stage, `etcdx-${versionOf(root)}.tgz`), "-C", stage]);
  return join(stage, "package");
}

/** Makes the alerts link to the published runbook, and the chart and the manifest use the published image. */
export function setAddresses(folder: string, { repository, image }: Addresses): void {
  const edit = (path: string, pattern: RegExp, value: string): void => {
    const file = join(folder, path);
    writeFileSync(file, replaced(path, readFileSync(file, "utf8"), pattern, value));
  };
  const version = versionOf(folder);
  if (repository !== undefined) {
    const files = `${repository}/blob/v${version}/`;
    edit("deploy/prometheus-alerts.yml", /(?<=runbook_url: )(?=docs\/)/g, files);
    edit(`${CHART}/values.yaml`, /(?<=runbookPrefix: )""/, JSON.stringify(files));
    edit(`${CHART}/Chart.yaml`, /^(?=version: )/m, `home: ${repository}\n`);
    const path = join(folder, "package.json");
    const manifest = {
      ...JSON.parse(readFileSync(path, "utf8")),
      homepage: repository,
      repository: { type: "git", url: `git+${repository}.git` },
    };
    writeFileSync(path, `${JSON.stringify(manifest, null, 2)}\n`);
  }
  if (image !== undefined) {
    edit(`${CHART}/values.yaml`, /(?<=repository: )etcdx$/m, '""');
    edit(`${CHART}/Chart.yaml`, /(?<=image: )etcdx$/m, image);
    edit("deploy/kubernetes.yaml", /(?<=image: )etcdx$/gm, `${image}:${version}`);
  }
}

/**
 * Writes a directory to a `.tar.gz` file. npm and Helm use this format too. Whatever the build's user and
 * umask, the entries belong to root, and other users can read but not change them.
 */
export function compress(folder: string, file: string): void {
  const access = ["--owner=0", "--group=0", "--numeric-owner", "--mode=u=rwX,go=rX"];
  execFileSync("tar", [
    ...access,
    "--sort=name",
    "-czf",
    file,
    "-C",
    dirname(folder),
    basename(folder),
  ]);
}

export function packChart(folder: string, file: string): void {
  const chart = join(dirname(folder), "chart/etcdx");
  cpSync(join(folder, CHART), chart, { recursive: true });
  for (const name of ["LICENSE", "NOTICE"]) copyFileSync(join(folder, name), join(chart, name));
  compress(chart, file);
}
