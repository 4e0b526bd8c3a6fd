// SPDX-License-Identifier: Apache-2.0

export interface HostPort {
  /** Without brackets; may be empty. */
  readonly host: string;
  /** As written: it may be empty, or no number. */
  readonly port: string;
}

export const PORT_MAX = 65_535;

/**
 * Splits `host:port` or `[host]:port` as Go's `net.SplitHostPort` does; undefined for anything else.
 * `new URL` would reject hosts that etcd accepts, such as `etcd.1`.
 */
export function splitHostPort(address: string): HostPort | undefined {
  const [, bracketed, plain = "", port] =
    /^(?:\[([^\]]*)\]|(?!\[)([^:]*)):([^:]*)$/.exec(address) ?? [];
  return port === undefined ? undefined : { host: bracketed ?? plain, port };
}

/** The host of `host:port`, or an address without a port as it is. */
export function hostOf(address: string): string {
  return splitHostPort(address)?.host ?? address;
}
