// SPDX-License-Identifier: Apache-2.0
//
// The variables of a proxy, as Go reads them.

import { BlockList, isIP } from "node:net";
import { domainToASCII } from "node:url";
import { splitHostPort } from "../base/host-port.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

/** Whether an address needs no proxy. */
type Exception = (host: string, port: string) => boolean;

export function eitherCase(environment: Environment, name: string): string {
  return environment[name] || environment[name.toLowerCase()] || "";
}

/** Loopback, and what `NO_PROXY` lists. */
export function needsNoProxy(environment: Environment, host: string, port: string): boolean {
  const name = asciiName(host.trim().toLowerCase());
  const exceptions = parseExceptions(`127.0.0.0/8,::1/128,${eitherCase(environment, "NO_PROXY")}`);
  return name === "localhost" || exceptions.some((matches) => matches(name, port));
}

/** Networks, addresses and domains, the last two with an optional port; `*` for everything. */
function parseExceptions(list: string): readonly Exception[] {
  const items = list.split(",").map((item) => item.trim().toLowerCase());
  return items.includes("*") ? [() => true] : items.flatMap(parseException);
}

function parseException(item: string): readonly Exception[] {
  const [, network = "", bits = ""] = /^(.*)\/(\d+)$/.exec(item) ?? [];
  if (isIP(network) !== 0) {
    const listed = new BlockList();
    if (Number(bits) > (isIP(network) === 4 ? 32 : 128)) return [];
    listed.addSubnet(network, Number(bits), familyOf(network));
    return [(host) => isListed(listed, host)];
  }
  const { host, port } = splitHostPort(item) ?? { host: item, port: "" };
  const isPort = (other: string): boolean => port === "" || port === other;
  if (host === "") return [];
  if (isIP(host) !== 0) {
    const listed = new BlockList();
    listed.addAddress(host, familyOf(host));
    return [(other, otherPort) => isPort(otherPort) && isListed(listed, other)];
  }
  // A leading dot means only subdomains.
  const [, dot = "", rest = ""] = /^(?:\*(?=\.))?(\.?)(.*)$/s.exec(host) ?? [];
  const domain = asciiName(rest);
  return [
    (other, otherPort) =>
      isPort(otherPort) &&
      isIP(other) === 0 &&
      (other.endsWith(`.${domain}`) || (dot === "" && other === domain)),
  ];
}

function isListed(list: BlockList, host: string): boolean {
  return isIP(host) !== 0 && list.check(host, familyOf(host));
}

function familyOf(address: string): "ipv4" | "ipv6" {
  return isIP(address) === 4 ? "ipv4" : "ipv6";
}

function asciiName(host: string): string {
  return /^[\0-\x7f]*$/.test(host) ? host : domainToASCII(host) || host;
}
