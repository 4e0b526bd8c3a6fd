// SPDX-License-Identifier: Apache-2.0
//
// Images without a registry. In place of Debian, their base has the programs and libraries of this
// machine that the manual's procedures need.

import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ETCD_VERSION } from "../../../src/api/versions.ts";
import { KUBERNETES_BIN, ROOT, shell } from "./programs.ts";

const LAYERS = "/var/tmp/layers";
const BASE_PROGRAMS = "sh readlink sleep tar mv rm ls";
const { version } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));

/** As in the manual. */
export const REGISTRY = "registry.example.com";
export const KUBEADM_TAG: string = `${ETCD_VERSION}-etcdx.${version}`;
export const PAUSE_IMAGE = "localhost/pause:1";

/** @param fill a script that writes the layer's files to its working directory */
export async function createLayer(name: string, fill: string): Promise<void> {
  await shell(`mkdir -p ${LAYERS}/files-${name} && cd ${LAYERS}/files-${name}
    ${fill}
    tar -cf ../${name}.tar . && cd .. && rm -rf --one-file-system files-${name}
    sha256sum <${name}.tar | cut -d' ' -f1 >${name}.sha256`);
}

export async function importImage(names: string[], layers: string[], config = {}): Promise<void> {
  const directory = mkdtempSync(join(LAYERS, "image-"));
  const write = (file: string, value: object): void =>
    writeFileSync(join(directory, file), JSON.stringify(value));
  const hashOf = (layer: string) => readFileSync(join(LAYERS, `${layer}.sha256`), "utf8").trim();
  const files = layers.map((layer) => `${layer}.tar`);
  write("config.json", {
    architecture: process.arch === "x64" ? "amd64" : process.arch,
    os: "linux",
    config: { Env: [`PATH=/usr/local/bin:/usr/bin:${KUBERNETES_BIN}`], ...config },
    rootfs: { type: "layers", diff_ids: layers.map((layer) => `sha256:${hashOf(layer)}`) },
  });
  write("manifest.json", [{ Config: "config.json", RepoTags: names, Layers: files }]);
  await shell(`tar -c -C ${directory} config.json manifest.json -C ${LAYERS} ${files.join(" ")} |
    ctr --namespace k8s.io images import --no-unpack -`);
}

/** The image of a built checkout, with this checkout's Node and dependencies. */
export async function importEtcdx(checkout: string, layer: string, names: string[]): Promise<void> {
  await createLayer(
    layer,
    `mkdir -p opt/etcdx usr/local/bin
    cp -r '${checkout}'/{bin,dist,package.json,oclif.manifest.json} opt/etcdx/
    ln -s /opt/etcdx/bin/{etcdx,etcd,etcdctl,etcdutl} usr/local/bin/`,
  );
  const config = { Cmd: ["etcd"], WorkingDir: "/var/lib/etcd" };
  await importImage(names, ["base", "runtime", layer], config);
}

export function createCommonLayers(): Promise<unknown> {
  const base = `mkdir -p usr/bin var/lib/etcd etc tmp && ln -s usr/bin bin && chmod 1777 tmp
    chown 2379 var/lib/etcd
    printf 'root:x:0:0::/:/bin/sh\\netcd:x:2379:2379::/:/bin/sh\\n' >etc/passwd
    cp $(type -P ${BASE_PROGRAMS}) usr/bin/
    cp --parents $(ldd usr/bin/* '${process.execPath}' | grep -o '\\s/\\S*' | sort -u) .
    cp /etc/ld.so.cache etc/ # for libraries outside the standard directories
    cp --parents $(ldconfig -p | grep -oE '/\\S*/lib(rt|resolv)\\.so\\.[0-9]') .`;
  const runtime = `mkdir -p usr/local/bin opt/etcdx && cp '${process.execPath}' usr/local/bin/node
    target=$PWD/opt/etcdx && cd '${ROOT}'
    cp -r --parents ${runtimePackages().join(" ")} $target && cd $target/../..`;
  return Promise.all([createLayer("base", base), createLayer("runtime", runtime)]);
}

function runtimePackages(): string[] {
  const { packages } = JSON.parse(
    readFileSync(join(ROOT, "node_modules/.package-lock.json"), "utf8"),
  );
  return Object.keys(packages).filter((path) => packages[path].dev !== true);
}

/** The control plane's images have only the base; kubeadm mounts their programs. */
export async function importImages(kubernetesVersion: string): Promise<void> {
  await importImage([PAUSE_IMAGE], ["base"], { Entrypoint: ["sleep", "infinity"] });
  const components = ["apiserver", "controller-manager", "scheduler"];
  await importImage(
    components.map((name) => `localhost/kube-${name}:${kubernetesVersion}`),
    ["base"],
  );
  const names = [`etcdx:${version}`, "etcdx:latest", `${REGISTRY}/etcdx:${version}`];
  await importEtcdx(ROOT, "etcdx", [...names, `${REGISTRY}/etcd:${KUBEADM_TAG}`]);
}
