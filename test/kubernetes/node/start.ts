// SPDX-License-Identifier: Apache-2.0
//
// Runs in the namespaces that `main.ts` has created.

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { confine } from "./confine.ts";
import { KUBECONFIG, startContainerd, startControlPlane } from "./control-plane.ts";
import { createCommonLayers, importImages } from "./images.ts";
import { shell } from "./programs.ts";

const [directory = "", program = "", ...words] = process.argv.slice(2);
const report = (text: string): void =>
  console.error(`${text} after ${process.uptime().toFixed()} s`);

await confine(directory);
Object.assign(process.env, { KUBECONFIG, HOME: "/var/tmp", TMPDIR: "/var/tmp", ON_KUBELET: "1" });
try {
  const version = (await shell("kubeadm version -o short")).replace(/[-+].*/, "");
  await Promise.all([startContainerd(), createCommonLayers()]);
  await importImages(version);
  report("the images are imported");
  await startControlPlane(version);
  report("the node is ready");
} catch (error) {
  console.error(await shell("tail -n 20 /var/log/*.log /var/log/pods/*/*/*.log || true"));
  throw error;
}
writeFileSync(join(directory, "started"), "");
process.exitCode = spawnSync(program, words, { stdio: "inherit" }).status ?? 1;
