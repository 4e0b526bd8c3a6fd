// SPDX-License-Identifier: Apache-2.0
//
// The node's cgroups, for cgroup v1 and v2. They limit its memory, give it priority for the CPUs, and
// are the root of its cgroup namespace.

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

const MOUNT = "/sys/fs/cgroup";
const MEMORY_MAX = "4G";
/** In busy processes. The node has dozens, and all pods together should get more CPU than one kubectl. */
const WEIGHT = { node: 4, pods: 8 };
/** The weight of one process. */
const UNIT = { v1: 1024, v2: 100 };
const V2_CONTROLLERS = ["cpu", "cpuset", "memory", "pids"];
const V1_CONTROLLERS = [
  ...V2_CONTROLLERS,
  "cpuacct",
  "devices",
  "freezer",
  "blkio",
  "name=systemd",
];
/** Has the node's own processes, since a group of v2 cannot have both processes and controllers for children. */
const V2_LEAF = "system";

const isV2 = (): boolean => existsSync(join(MOUNT, "cgroup.controllers"));
const v2Controllers = (): string[] =>
  readFileSync(join(MOUNT, "cgroup.controllers"), "utf8").trim().split(" ");

/** By hierarchy, the group below which the node gets its own: the caller's for v1, and the root for v2. */
export function parentCgroups(): Map<string, string> {
  if (isV2()) return new Map([["", MOUNT]]);
  const lines = readFileSync("/proc/self/cgroup", "utf8").trim().split("\n");
  const groups = lines.flatMap((line) => {
    const [, hierarchy = "", path = ""] = line.split(":");
    const directory = join(MOUNT, hierarchy.replace("name=", ""), path);
    const isNeeded = hierarchy.split(",").some((name) => V1_CONTROLLERS.includes(name));
    return isNeeded ? [[hierarchy, directory] as const] : [];
  });
  return new Map(groups);
}

export function missingController(): string | undefined {
  const present = isV2() ? v2Controllers() : [...parentCgroups().keys()].join().split(",");
  return (isV2() ? V2_CONTROLLERS : V1_CONTROLLERS).find((name) => !present.includes(name));
}

export function createCgroup(hierarchy: string, group: string): void {
  mkdirSync(group);
  const set = (file: string, value: string | Buffer) => writeFileSync(join(group, file), value);
  if (isV2()) {
    set("../cgroup.subtree_control", V2_CONTROLLERS.map((name) => `+${name}`).join(" "));
    set("memory.max", MEMORY_MAX);
    set("cpu.weight", `${WEIGHT.node * UNIT.v2}`);
    mkdirSync(join(group, V2_LEAF));
    return;
  }
  const names = hierarchy.split(",");
  if (names.includes("memory")) set("memory.limit_in_bytes", MEMORY_MAX);
  if (names.includes("cpu")) set("cpu.shares", `${WEIGHT.node * UNIT.v1}`);
  if (!names.includes("cpuset")) return;
  set("cgroup.clone_children", "1");
  for (const file of ["cpuset.cpus", "cpuset.mems"]) {
    set(file, readFileSync(join(dirname(group), file)));
  }
}

/** A command that runs its arguments in a cgroup namespace whose root is these groups. */
export function enterCgroups(groups: readonly string[]): string[] {
  const enter = (paths: readonly string[]): string[] => {
    const moves = paths.map((path) => `echo $$ >'${path}/cgroup.procs' && `);
    return ["bash", "-c", `${moves.join("")}exec "$@"`, "-"];
  };
  const leaves = isV2() ? groups.map((group) => join(group, V2_LEAF)) : [];
  return [...enter(groups), "unshare", "--cgroup", ...enter(leaves)];
}

/** A script for the node, after it has mounted a new `/sys`: mounts its cgroups, and creates `/pods`. */
export function mountCgroups(): string {
  if (isV2()) {
    return `mount -t cgroup2 cgroup2 ${MOUNT}; mkdir ${MOUNT}/pods
      for group in ${MOUNT} ${MOUNT}/pods; do
        sed -E 's/[^ ]+/+&/g' $group/cgroup.controllers >$group/cgroup.subtree_control
      done
      echo ${WEIGHT.pods * UNIT.v2} >${MOUNT}/pods/cpu.weight`;
  }
  const mounts = [...parentCgroups().keys()].map((hierarchy) => {
    const path = join(MOUNT, hierarchy.replace("name=", ""));
    return `mkdir ${path}; mount -t cgroup -o ${hierarchy} cgroup ${path}; mkdir ${path}/pods`;
  });
  const weight = `echo ${WEIGHT.pods * UNIT.v1} >$(echo ${MOUNT}/cpu*/pods/cpu.shares)`;
  return [`mount -t tmpfs tmpfs ${MOUNT}`, ...mounts, weight].join("\n");
}
