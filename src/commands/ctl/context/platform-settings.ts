// SPDX-License-Identifier: Apache-2.0

import { accessSync, constants, existsSync } from "node:fs";
import { resolve } from "node:path";
import { goQuote } from "../../../base/go-quote.ts";
import { errorCode, systemErrorText } from "../../../base/system-error.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";
import type { Settings } from "../../../cli/flags/client-config.ts";
import { readTextFile } from "../../../cli/json-file.ts";

/** Where a distribution of Kubernetes keeps the files of its etcd. Paths are below `directory`. */
interface Platform {
  readonly directory: string;
  /** The file with the member's `listen-client-urls`. */
  readonly member: string;
  readonly cacert: string;
  /** The client's certificate and key, without `.crt` and `.key`. */
  readonly client: string;
}

/** RKE2 runs the etcd code of k3s, in a directory of its own. */
const rancher = (name: string): Platform => ({
  directory: `/var/lib/rancher/${name}`,
  member: "server/db/etcd/config",
  cacert: "server/tls/etcd/server-ca.crt",
  client: "server/tls/etcd/client",
});

const PLATFORMS: ReadonlyMap<string, Platform> = new Map([
  [
    "kubeadm",
    {
      directory: "/etc/kubernetes",
      member: "manifests/etcd.yaml",
      cacert: "pki/etcd/ca.crt",
      client: "pki/etcd/healthcheck-client",
    },
  ],
  ["k3s", rancher("k3s")],
  ["rke2", rancher("rke2")],
]);

const LOCAL_MEMBER = "https://127.0.0.1:2379";

/**
 * The connection to the etcd member of this control plane node.
 * @param directory replaces the platform's usual one, unless it is empty
 * @throws {CommandFailure} for an unknown platform, or if its files cannot be read
 */
export function platformSettings(name: string, directory: string): Settings {
  const platform = PLATFORMS.get(name);
  if (platform === undefined) {
    const known = [...PLATFORMS.keys()].join(", ");
    throw badArguments(
      `--from ${goQuote(name)}: the platforms are ${known}; --backups takes a backup directory`,
    );
  }
  const at = (path: string): string => resolve(directory || platform.directory, path);
  const files = new Map([
    ["cacert", at(platform.cacert)],
    ["cert", at(`${platform.client}.crt`)],
    ["key", at(`${platform.client}.key`)],
  ]);
  const member = existsSync(at(platform.member)) ? [at(platform.member)] : [];
  for (const path of [...files.values(), ...member]) requireReadable(path, name);
  // The first URL is that of the loopback interface, which is ::1 in a cluster with only IPv6.
  const listening = /^[ \t"'-]*listen-client-urls[=:][ "']*(https:[^\s,"']+)/m;
  const url = listening.exec(member.map(readTextFile).join())?.[1] ?? LOCAL_MEMBER;
  const endpoint = url.replace("//0.0.0.0:", "//127.0.0.1:").replace("//[::]:", "//[::1]:");
  return new Map([["endpoints", endpoint], ...files]);
}

function requireReadable(path: string, platform: string): void {
  try {
    accessSync(path, constants.R_OK);
  } catch (error) {
    const remedy =
      errorCode(error) === "EACCES"
        ? "run the command as root"
        : `run the command on a ${platform} node with etcd, or name its directory with --dir`;
    throw badArguments(`open ${path}: ${systemErrorText(error)}; ${remedy}`);
  }
}
