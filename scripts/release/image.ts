// SPDX-License-Identifier: Apache-2.0

/** The container image, built from `deploy/Dockerfile` with buildah, which needs no daemon. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Component } from "./components.ts";

const DOCKERFILE = join(import.meta.dirname, "../../deploy/Dockerfile");
/** The entry through which Linux runs an architecture's programs under qemu-user. */
const EMULATORS: Readonly<Record<string, string>> = { amd64: "qemu-x86_64", arm64: "qemu-aarch64" };

export interface ImageOptions {
  readonly version: string;
  readonly architecture: string;
  /** The directory that has the release tarball, and receives the image. */
  readonly output: string;
  /** Replaces the Dockerfile's Debian image, for a mirror or a machine without a registry. */
  readonly base: string | undefined;
  readonly repository: string | undefined;
}

function buildah(...words: string[]): string {
  return execFileSync("buildah", words, {
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
  }).trim();
}

export function requireBuildah(): void {
  if (spawnSync("buildah", ["--version"]).status === 0) return;
  throw new Error("the image needs buildah: install it, or pass --no-image");
}

/** The Dockerfile runs apt-get in the image, so another architecture needs an emulator. */
export function canBuildImage(architecture: string): boolean {
  const native = process.arch === "x64" ? "amd64" : process.arch;
  return (
    architecture === native || existsSync(`/proc/sys/fs/binfmt_misc/${EMULATORS[architecture]}`)
  );
}

function debianPackages(imageId: string): Component[] {
  const container = buildah("from", "--quiet", "--pull-never", imageId);
  try {
    const lines = buildah("run", "--network=host", container, "--", "dpkg-query", "--show").split(
      "\n",
    );
    return lines.map((line) => {
      const [name = "", version = ""] = line.replace(/^([^:\t]+):\w+/, "$1").split("\t");
      return { name, version, purl: `pkg:deb/debian/${name}@${encodeURIComponent(version)}` };
    });
  } finally {
    buildah("rm", container);
  }
}

/**
 * Writes the image as an OCI archive to `file`, and leaves it in no image store.
 * @returns the Debian packages in it
 */
export function buildImage(file: string, options: ImageOptions): Component[] {
  const { version, architecture, output, base, repository } = options;
  const name = `localhost/etcdx-release-${process.pid}:${version}-${architecture}`;
  const words = [
    ...["build", "--network=host", `--file=${DOCKERFILE}`, `--tag=${name}`],
    `--platform=linux/${architecture}`,
    `--build-arg=TARGETARCH=${architecture}`,
    ...(base === undefined ? [] : [`--build-arg=BASE=${base}`]),
    ...(repository === undefined ? [] : [`--label=org.opencontainers.image.source=${repository}`]),
  ];
  execFileSync("buildah", [...words, output], { stdio: ["ignore", 2, 2] });
  try {
    buildah("push", "--quiet", name, `oci-archive:${file}:localhost/etcdx:${version}`);
    return debianPackages(name);
  } finally {
    // buildah 1.28 leaves a container of a last stage that has no instructions.
    buildah("rmi", "--force", name);
  }
}
