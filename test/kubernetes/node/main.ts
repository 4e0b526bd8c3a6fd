// SPDX-License-Identifier: Apache-2.0
/**
 * Runs a command, by default a shell, on a one-node Kubernetes, and then removes the node.
 *
 *     node test/kubernetes/node/main.ts [COMMAND...]
 *
 * The node has its own network, mount, PID, IPC, UTS and cgroup namespaces. It has no route to the
 * outside. If the machine cannot run it, or it does not start, this prints the reason and exits with 69.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, statfsSync } from "node:fs";
import { availableParallelism, tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { errorText } from "../../../src/base/error-text.ts";
import { requireFreshBuild } from "../../support/harness/fresh-build.ts";
import { reportSkipped, SKIPPED_CODE } from "../../support/harness/skipped.ts";
import { createCgroup, enterCgroups, missingController, parentCgroups } from "./cgroups.ts";
import { PRIVATE_DIRECTORIES } from "./confine.ts";
import {
  CACHE,
  CONTAINERD,
  HELM_4_BIN,
  KUBERNETES_BIN,
  ROOT,
  shell,
  untilSuccess,
} from "./programs.ts";

const GIB = 2 ** 30;
/** For the node and for what runs beside it. */
const MACHINE_MIN = { cpus: 2, memoryGib: 6, diskGib: 4 };
const START_MS_MAX = 240_000;
const NAMESPACES = ["--net", "--mount", "--pid", "--ipc", "--uts", "--mount-proc"];
const UNSHARE = ["unshare", ...NAMESPACES, "--fork", "--kill-child"];
const PATH = [
  ...[KUBERNETES_BIN, join(CONTAINERD, "bin"), join(CONTAINERD, "sbin")],
  ...[join(ROOT, "node_modules/.bin"), process.env["PATH"], "/usr/sbin", "/sbin"],
].join(":");

function succeeds(...[program = "", ...words]: string[]): boolean {
  return spawnSync(program, words, { env: { PATH } }).status === 0;
}

function obstacle(): string | undefined {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "it needs root on Linux";
  const controller = missingController();
  if (controller !== undefined) return `it needs the cgroup controller ${controller}`;
  const readOnly = [...parentCgroups().values()].find((group) => !succeeds("test", "-w", group));
  if (readOnly !== undefined) return `${readOnly} is not writable`;
  const { cpus, memoryGib, diskGib } = MACHINE_MIN;
  if (availableParallelism() < cpus) return `it needs ${cpus} CPUs`;
  const memory = Math.min(totalmem(), process.constrainedMemory() || totalmem());
  if (memory < memoryGib * GIB) return `it needs ${memoryGib} GiB of memory`;
  const { bavail, bsize } = statfsSync(tmpdir());
  if (bavail * bsize < diskGib * GIB) return `it needs ${diskGib} GiB in ${tmpdir()}`;
  if (![join(KUBERNETES_BIN, "kubelet"), HELM_4_BIN, CONTAINERD].every(existsSync)) {
    return "its programs are not installed: run .ci/run packages kubelet-tools";
  }
  const hidden = PRIVATE_DIRECTORIES.find((top) =>
    [ROOT, CACHE, tmpdir()].some((path) => path.startsWith(`${top}/`)),
  );
  if (hidden !== undefined) return `it hides ${hidden}, which has the checkout or its programs`;
  const needs = {
    namespaces: "true",
    "a bridge and veth": "ip link add br0 type bridge && ip link add type veth",
    nftables: "nft add table ip a",
    overlayfs: "grep -qw overlay /proc/filesystems",
  };
  const lacking = Object.entries(needs).find(([, test]) => !succeeds(...UNSHARE, "sh", "-c", test));
  return lacking && `it needs ${lacking[0]}`;
}

async function run(command: readonly string[]): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), "etcdx-node-"));
  const groups: string[] = [];
  const hasStarted = () => existsSync(join(directory, "started"));
  try {
    for (const [hierarchy, parent] of parentCgroups()) {
      const group = join(parent, `etcdx-node-${process.pid}`);
      groups.push(group);
      createCgroup(hierarchy, group);
    }
    // Process 1 is a shell, which reaps orphans. Its exit ends all processes and mounts of the node.
    const first = ["bash", "-c", '"$@"; exit $?', "-"];
    const start = [process.execPath, join(import.meta.dirname, "start.ts"), directory, ...command];
    // No proxy, credential or kubeconfig of the caller reaches the node.
    const { TERM, TEST_BUILD_IS_CHECKED, FORBID_SKIPS } = process.env;
    const env = { PATH, TERM, TEST_BUILD_IS_CHECKED, FORBID_SKIPS, XDG_CACHE_HOME: CACHE };
    const [program = "", ...words] = [...enterCgroups(groups), ...UNSHARE, ...first, ...start];
    const child = spawn(program, words, { env, stdio: "inherit" });
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
      process.on(signal, () => child.kill("SIGKILL"));
    }
    setTimeout(() => hasStarted() || child.kill("SIGKILL"), START_MS_MAX).unref();
    const [code, signal] = await once(child, "exit");
    if (hasStarted()) return code ?? 1;
    throw new Error(signal ? `interrupted, or not ready after ${START_MS_MAX} ms` : "see above");
  } catch (error) {
    reportSkipped(`the Kubernetes node did not start: ${errorText(error)}`);
    return SKIPPED_CODE;
  } finally {
    for (const group of groups.filter((each) => existsSync(each))) {
      await untilSuccess(`find '${group}' -depth -type d -delete`);
    }
    await shell(`rm -rf --one-file-system '${directory}'`);
  }
}

const reason = obstacle();
if (reason === undefined) {
  requireFreshBuild();
  process.exitCode = await run(process.argv.length > 2 ? process.argv.slice(2) : ["bash"]);
} else {
  reportSkipped(`this machine cannot run a Kubernetes node: ${reason}`);
  process.exitCode = SKIPPED_CODE;
}
