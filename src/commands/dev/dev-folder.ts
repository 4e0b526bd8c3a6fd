// SPDX-License-Identifier: Apache-2.0
//
// `etcdx dev` writes only files that it has created itself.

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { shellWord } from "../../base/shell-word.ts";
import { CLIENT_FILE, clientFileText } from "../init/client-file.ts";
import type { DevMember } from "./dev-member.ts";

/** Says that the members' directories and logs are ours, before there is a file `env`. */
const MARKER = ".etcdx-dev";
const OWN_ENV =
  /^export ETCDCTL_ENDPOINTS=(?:https:\/\/127\.0\.0\.1:\d+,?){3} ETCDCTL_CACERT=.*\n$/;

/** @throws {Error} if the folder has a file of another origin under one of our names */
export function claimFolder(folder: string, members: readonly DevMember[]): void {
  const read = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8") : "");
  const [env, caFile, marker] = [join(folder, "env"), join(folder, "ca.pem"), join(folder, MARKER)];
  const hasOwnEnv = OWN_ENV.test(read(env));
  const certificates = members.map(({ certFile }) => read(certFile));
  const hasOwnCa =
    read(caFile) === certificates.join("") ||
    (hasOwnEnv && isEarlierCa(read(caFile), certificates));
  const foreign = [
    ...(hasOwnEnv ? [] : [env]),
    ...(hasOwnCa ? [] : [caFile]),
    ...(hasOwnEnv || existsSync(marker) ? [] : members.flatMap(({ paths }) => paths)),
  ].find((path) => existsSync(path));
  if (foreign !== undefined) {
    throw new Error(`${foreign} was not created by etcdx dev; move it, or name another directory`);
  }
  // The members have stored each other's addresses, and would never meet at others.
  const earlier = /:1(\d{4}),/.exec(read(env))?.[1];
  const isMoved = !read(env).includes(`=${members[0]?.url},`);
  if (earlier !== undefined && isMoved && members.some(({ certFile }) => existsSync(certFile))) {
    throw new Error(
      `the cluster in ${folder} has other ports: set --port=${Number(earlier)}, or name another directory`,
    );
  }
  mkdirSync(folder, { recursive: true });
  writeFileSync(marker, "");
}

/** A member whose folder was deleted has no certificate, or a newer one than the file. */
function isEarlierCa(text: string, certificates: readonly string[]): boolean {
  if (text.match(/-----BEGIN /g)?.length !== certificates.length) return false;
  const left = certificates.filter((each) => each !== "");
  return left.length === 0 || left.some((each) => text.includes(each));
}

/** Writes what other programs need to reach the cluster; returns the file for a shell to read. */
export function writeClientFiles(
  folder: string,
  endpoints: readonly string[],
  authorities: Uint8Array,
): string {
  const [env, caFile] = [join(folder, "env"), join(folder, "ca.pem")];
  writeFileSync(caFile, authorities);
  const clientFile = join(folder, CLIENT_FILE);
  if (!existsSync(clientFile) || isOwnClientFile(readFileSync(clientFile, "utf8"))) {
    writeFileSync(clientFile, clientFileText(endpoints, { cacert: "ca.pem" }));
  }
  const variables = `ETCDCTL_ENDPOINTS=${endpoints.join()} ETCDCTL_CACERT=${shellWord(caFile)}`;
  writeFileSync(env, `export ${variables}\n`);
  return env;
}

function isOwnClientFile(text: string): boolean {
  const endpoints = text.match(/https:\/\/127\.0\.0\.1:\d+/g) ?? [];
  return text === clientFileText(endpoints, { cacert: "ca.pem" });
}
