// SPDX-License-Identifier: Apache-2.0
/**
 * Runs a command, by default a shell, on a one-node Kubernetes, and then removes the node.
 *
 *     node test/kubernetes/node/main.ts [COMMAND...]
 *
 * The node has its own network, mount, PID, IPC, UTS and cgroup namespaces, in cgroups below the
 * caller's. It has no route to the outside. On a machine that cannot run it, this prints the reason
 * and exits with 0. If the node does not start, it exits with 69.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  statfsSync,
  writeFileSync,
} from "node:fs";
import { availableParallelism, tmpdir, totalmem } from "node:os";
import { dirname, join } from "node:path";
import { errorText } from "../../../src/base/error-text.ts";
import { requireFreshBuild } from "../../support/harness/fresh-build.ts";
import { CONTROLLERS, PRIVATE_DIRECTORIES } from "./confine.ts";
import { CACHE, CONTAINERD, KUBERNETES_BIN, ROOT, shell, untilSuccess } from "./programs.ts";

const GIB = 2 ** 30;
const MEMORY_MAX = "4G";
/** For the node and for what runs beside it. */
const MACHINE_MIN = { cpus: 2, memoryGib: 6, diskGib: 4 };
const START_MS_MAX = 240_000;
/** EX_UNAVAILABLE, which no test returns. */
const NOT_STARTED = 69;
/** As much as four busy processes, since the node has dozens. */
const CPU_SHARES = "4096";
const NAMESPACES = ["--net", "--mount", "--pid", "--ipc", "--uts", "--cgroup", "--mount-proc"];
const UNSHARE = ["unshare", ...NAMESPACES, "--fork", "--kill-child"];
const PATH = [
  ...[KUBERNETES_BIN, join(CONTAINERD, "bin"), join(CONTAINERD, "sbin")],
  ...[join(ROOT, "node_modules/.bin"), process.env["PATH"], "/usr/sbin", "/sbin"],
].join(":");

/** The caller's cgroup in each hierarchy of cgroup v1 that the node needs. */
function ownCgroups(): Map<string, string> {
  const lines = readFileSync("/proc/self/cgroup", "utf8").trim().split("\n");
  const groups = lines.flatMap((line) => {
    const [, hierarchy = "", path = ""] = line.split(":");
    const directory = join("/sys/fs/cgroup", hierarchy.replace("name=", ""), path);
    const isNeeded = hierarchy.split(",").some((name) => CONTROLLERS.includes(name));
    return isNeeded ? [[hierarchy, directory] as const] : [];
  });
  return new Map(groups);
}

function succeeds(...[program = "", ...words]: string[]): boolean {
  return spawnSync(program, words, { env: { PATH } }).status === 0;
}

function obstacle(): string | undefined {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "it needs root on Linux";
  const groups = ownCgroups();
  const mounted = [...groups.keys()].join().split(",");
  if (!CONTROLLERS.every((name) => mounted.includes(name))) return "it needs cgroup v1";
  const readOnly = [...groups.values()].find((group) => !succeeds("test", "-w", group));
  if (readOnly !== undefined) return `${readOnly} is not writable`;
  const { cpus, memoryGib, diskGib } = MACHINE_MIN;
  if (availableParallelism() < cpus) return `it needs ${cpus} CPUs`;
  const memory = Math.min(totalmem(), process.constrainedMemory() || totalmem());
  if (memory < memoryGib * GIB) return `it needs ${memoryGib} GiB of memory`;
  const { bavail, bsize } = statfsSync(tmpdir());
  if (bavail * bsize < diskGib * GIB) return `it needs ${diskGib} GiB in ${tmpdir()}`;
  if (!existsSync(join(KUBERNETES_BIN, "kubelet")) || !existsSync(CONTAINERD)) {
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

function createCgroup(hierarchy: string, group: string): void {
  mkdirSync(group);
  const set = (file: string, value: string | Buffer) => writeFileSync(join(group, file), value);
  const names = hierarchy.split(",");
  if (names.includes("memory")) set("memory.limit_in_bytes", MEMORY_MAX);
  if (names.includes("cpu")) set("cpu.shares", CPU_SHARES);
  if (!names.includes("cpuset")) return;
  set("cgroup.clone_children", "1");
  for (const file of ["cpuset.cpus", "cpuset.mems"]) {
    set(file, readFileSync(join(dirname(group), file)));
  }
}

async function run(command: readonly string[]): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), "etcdx-node-"));
  const groups: string[] = [];
  const hasStarted = () => existsSync(join(directory, "started"));
  try {
    for (const [hierarchy, parent] of ownCgroups()) {
      const group = join(parent, `etcdx-node-${process.pid}`);
      groups.push(group);
      createCgroup(hierarchy, group);
    }
    const enter = groups.map((group) => `echo $$ >'${group}/cgroup.procs'`).join(" && ");
    // Process 1 is a shell, which reaps orphans. Its exit ends all processes and mounts of the node.
    const first = ["bash", "-c", '"$@"; exit $?', "-"];
    const start = [process.execPath, join(import.meta.dirname, "start.ts"), directory, ...command];
    // No proxy, credential or kubeconfig of the caller reaches the node.
    const { TERM, TEST_BUILD_IS_CHECKED } = process.env;
    const env = { PATH, TERM, TEST_BUILD_IS_CHECKED, XDG_CACHE_HOME: CACHE };
    const words = ["-c", `${enter} && exec "$@"`, "-", ...UNSHARE, ...first, ...start];
    const child = spawn("bash", words, { env, stdio: "inherit" });
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
      process.on(signal, () => child.kill("SIGKILL"));
    }
    setTimeout(() => hasStarted() || child.kill("SIGKILL"), START_MS_MAX).unref();
    const [code, signal] = await once(child, "exit");
    if (hasStarted()) return code ?? 1;
    throw new Error(signal ? `interrupted, or not ready after ${START_MS_MAX} ms` : "see above");
  } catch (error) {
    console.error(`the Kubernetes node did not start, so nothing was run: ${errorText(error)}`);
    return NOT_STARTED;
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
} else console.log(`left out: this machine cannot run a Kubernetes node: ${reason}`);
