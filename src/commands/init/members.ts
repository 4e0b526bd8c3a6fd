// SPDX-License-Identifier: Apache-2.0
//
// Names and addresses of members.

import { isIP } from "node:net";
import { goQuote } from "../../base/go-quote.ts";

export interface Member {
  readonly name: string;
  readonly host: string;
  /** The client port. The peer port is one higher, and the metrics port two. */
  readonly port: number;
  /** Further names and addresses for its certificates. */
  readonly aliases: readonly string[];
}

const PORT_DEFAULT = 2379;
const PORTS_PER_MEMBER = 3;
const PORT_MAX = 65_536 - PORTS_PER_MEMBER;
export const MEMBERS_MAX = 15;
/** A name is also a directory, and a common name, which has at most 64 characters. */
const NAME = /^[a-z\d](?:[\w.@-]{0,62}[a-z\d])?$/i;
const DNS_NAME = /^(?=.{1,253}$)(?:\w[\w-]{0,62}\.)*(?!\d+$)\w[\w-]{0,62}$/;
/** Names in the cluster's directory that are not members. */
const RESERVED: readonly string[] = ["admin", "ca", "clients", "cluster.json"];

export function checkName(name: string): string {
  if (NAME.test(name)) return name;
  throw new Error(
    `invalid name ${goQuote(name)}: use up to 64 letters, digits and . _ @ -, with a letter or digit at each end`,
  );
}

/** Parses `NAME=HOST[:PORT][,ALIAS...]`. */
export function parseMember(word: string): Member {
  const [, name, address = "", others = ""] = /^([^=]*)=([^,]*)(,.*)?$/s.exec(word) ?? [];
  if (name === undefined || address.includes("://")) {
    throw new Error(`invalid member ${goQuote(word)}: write NAME=HOST, such as n1=10.0.0.1`);
  }
  if (RESERVED.includes(checkName(name).toLowerCase())) {
    throw new Error(`the name ${name} is reserved: choose another one`);
  }
  const withPort = isIP(address) === 6 ? null : /^(.*):([^\]]*)$/.exec(address);
  const [, host = address, digits = `${PORT_DEFAULT}`] = withPort ?? [];
  const port = /^\d+$/.test(digits) ? Number(digits) : 0;
  if (port < 1 || port > PORT_MAX) {
    throw new Error(`invalid port in ${goQuote(word)}: use a number from 1 to ${PORT_MAX}`);
  }
  return { name, host: checkHost(host), port, aliases: others.split(",").slice(1).map(checkHost) };
}

/** The inverse of `parseMember`. */
export function memberText(member: Member): string {
  return [`${member.name}=${hostInUrl(member.host)}:${member.port}`, ...member.aliases].join();
}

function checkHost(text: string): string {
  const bare = text.replace(/^\[(.*:.*)\]$/, "$1").toLowerCase();
  if (isIP(bare) === 0 ? !DNS_NAME.test(bare) : bare.includes("%")) {
    throw new Error(`invalid host ${goQuote(text)}: use an IP address or a DNS name`);
  }
  const host = isIP(bare) === 6 ? new URL(`http://[${bare}]`).hostname.slice(1, -1) : bare;
  if (host !== "0.0.0.0" && host !== "::") return host;
  throw new Error(`invalid host ${text}: use the address at which the others reach this member`);
}

/** Whether the member runs on the machine of `etcdx init`, from its directory. */
export function isLocal({ host }: Member): boolean {
  return /^(?:localhost|::1|127\.0\.0\.\d+)$/.test(host);
}

/** @throws {Error} unless the members can form one cluster */
export function checkMembers(members: readonly Member[]): void {
  if (members.length > MEMBERS_MAX) throw new Error(`a cluster has at most ${MEMBERS_MAX} members`);
  for (const [at, one] of members.entries()) {
    for (const other of members.slice(0, at)) {
      const problem = conflict(other, one);
      if (problem !== undefined) throw new Error(`${other.name} and ${one.name} ${problem}`);
    }
  }
}

function conflict(one: Member, other: Member): string | undefined {
  // Some file systems ignore case.
  if (one.name.toLowerCase() === other.name.toLowerCase()) return "have the same name";
  if (isLocal(one) !== isLocal(other)) {
    return "cannot reach each other: use loopback addresses for all members, or for none";
  }
  if (listenHost(one) !== listenHost(other)) return undefined;
  if (!isLocal(one)) {
    return one.host === other.host ? "have the same host: give each its own machine" : undefined;
  }
  if (Math.abs(one.port - other.port) >= PORTS_PER_MEMBER) return undefined;
  const example = `${other.name}=${hostInUrl(other.host)}:${one.port + 10}`;
  return `would share a port: each needs ${PORTS_PER_MEMBER} consecutive ones, as with ${example}`;
}

function hostInUrl(host: string): string {
  return host.includes(":") ? `[${host}]` : host;
}

/** A server listens on addresses, so a member with a DNS name listens on all of its machine. */
function listenHost({ host }: Member): string {
  if (host === "localhost") return "127.0.0.1";
  return isIP(host) === 0 ? "0.0.0.0" : hostInUrl(host);
}

export function clientUrl({ host, port }: Member): string {
  return `https://${hostInUrl(host)}:${port}`;
}

export function peerUrl({ host, port }: Member): string {
  return `https://${hostInUrl(host)}:${port + 1}`;
}

export function metricsListenUrl(member: Member): string {
  return `http://${listenHost(member)}:${member.port + 2}`;
}

export function initialCluster(members: readonly Member[]): string {
  return members.map((member) => `${member.name}=${peerUrl(member)}`).join();
}

/** The server options, by flag name, that place a member in its cluster. */
export function addressOptions(member: Member, all: readonly Member[]): Record<string, string> {
  return {
    name: member.name,
    "listen-client-urls": `https://${listenHost(member)}:${member.port}`,
    "advertise-client-urls": clientUrl(member),
    "listen-peer-urls": `https://${listenHost(member)}:${member.port + 1}`,
    "initial-advertise-peer-urls": peerUrl(member),
    "initial-cluster": initialCluster(all),
  };
}
