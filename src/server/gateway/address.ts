// SPDX-License-Identifier: Apache-2.0

import { PORT_MAX, splitHostPort } from "../../base/host-port.ts";

export interface HostAndPort {
  /** Without brackets; empty for every address of the machine. */
  readonly host: string;
  readonly port: number;
}

/** Reads `host:port`, with IPv6 addresses in brackets; undefined for anything else. */
export function hostAndPort(address: string): HostAndPort | undefined {
  const { host = "", port = "" } = splitHostPort(address) ?? {};
  const isValid = /^\d+$/.test(port) && Number(port) <= PORT_MAX && !/[/\s]/.test(host);
  return isValid ? { host, port: Number(port) } : undefined;
}
