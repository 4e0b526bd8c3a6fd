// SPDX-License-Identifier: Apache-2.0
//
// Keeps what kubeadm, the kubelet and containerd write inside the node's namespaces.

import { readdirSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { mountCgroups } from "./cgroups.ts";
import { shell } from "./programs.ts";

export const NODE_ADDRESS = "10.200.0.1";
export const POD_SUBNET = "10.200.0.0/24";
export const SERVICE_SUBNET = "10.201.0.0/24";
/** Empty on the node. */
export const PRIVATE_DIRECTORIES: readonly string[] = ["/var", "/run"];

/** The kubelet sets these for the whole machine unless they have these values. */
const KERNEL_SETTINGS = {
  "vm/overcommit_memory": 1,
  "vm/panic_on_oom": 0,
  "kernel/panic": 10,
  "kernel/panic_on_oops": 1,
  "kernel/keys/root_maxkeys": 1_000_000,
  "kernel/keys/root_maxbytes": 25_000_000,
};

/** @param directory empty; gets everything that the node writes */
export async function confine(directory: string): Promise<void> {
  if (process.ppid !== 1 || Object.keys(networkInterfaces()).length > 0) {
    throw new Error("not in the node's namespaces: run main.ts");
  }
  await shell(
    `mount --make-rprivate /
    mkdir -p etc etc-work var/{lib,log,tmp} && ln -s /run var/run
    mount -t overlay -o lowerdir=/etc,upperdir=$PWD/etc,workdir=$PWD/etc-work overlay /etc
    rm -rf --one-file-system /etc/{kubernetes,cni,containerd,hosts,resolv.conf}
    mount --bind var /var && mount --make-shared /var
    mount -t tmpfs tmpfs /run && mount --make-shared /run`,
    "",
    directory,
  );
  await confineKernel();
  // A fixed MAC address, since a bridge otherwise takes that of a pod.
  await shell(`hostname node
    ip link set lo up
    ip link add pods address 02:00:00:00:00:01 type bridge
    ip address add ${NODE_ADDRESS}/24 dev pods && ip link set pods up
    ip route add ${SERVICE_SUBNET} dev pods
    printf '127.0.0.1 localhost\\n${NODE_ADDRESS} node\\n' >/etc/hosts
    printf 'nameserver ${NODE_ADDRESS}\\nsearch cluster.local\\n' >/etc/resolv.conf`);
}

/** Leaves writable only the node's own cgroups, and the settings of its own network. */
async function confineKernel(): Promise<void> {
  const readOnly = readdirSync("/proc/sys")
    .filter((group) => group !== "net")
    .map((group) => `mount --bind -o ro /proc/sys/${group} /proc/sys/${group}`);
  const settings = Object.entries(KERNEL_SETTINGS).map(
    ([name, value], at) =>
      `echo ${value} >/run/setting-${at}; mount --bind /run/setting-${at} /proc/sys/${name}`,
  );
  // The first mount hides the machine's cgroups, which are mounted below its /sys.
  const sys = "mount -t tmpfs tmpfs /sys; mount -t sysfs -o ro sysfs /sys";
  await shell([sys, mountCgroups(), ...readOnly, ...settings].join("\n"));
}
