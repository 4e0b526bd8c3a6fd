// SPDX-License-Identifier: Apache-2.0

import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { KubeApiserver } from "../../support/harness/kube-apiserver.ts";

export const DEPLOY: string = join(import.meta.dirname, "../../../deploy");
export const CHART: string = join(DEPLOY, "helm/etcdx");

// biome-ignore lint/suspicious/noExplicitAny: as loose as the manifests
export type Manifest = any;

export function hasHelm(): boolean {
  return spawnSync("helm", ["version"]).status === 0;
}

/** Runs helm without the user's configuration; only against `api`, if there is one. */
export function helm(home: string, words: readonly string[], api?: KubeApiserver) {
  const access = api && {
    HELM_KUBEAPISERVER: `https://127.0.0.1:${api.access.port}`,
    HELM_KUBECAFILE: api.access.caFile,
    HELM_KUBETOKEN: api.access.token,
  };
  const env = { PATH: process.env["PATH"], HOME: home, ...access };
  return promisify(execFile)("helm", words, { env });
}
