// SPDX-License-Identifier: Apache-2.0

import { PORT_MAX, splitHostPort } from "../base/host-port.ts";
import { addressOfUrl } from "../base/url-address.ts";

/** Certificates and checks of a TLS connection; PEM bytes. */
export interface TlsOptions {
  readonly authorities?: Uint8Array;
  readonly certificate?: Uint8Array;
  readonly key?: Uint8Array;
  /** The files that these came from. They are read again for each connection. */
  readonly paths?: Partial<Record<"authorities" | "certificate" | "key", string>>;
  /** Accepts any server certificate. */
  readonly insecureSkipVerify?: boolean;
}

/** Whether an endpoint's scheme requires TLS, forbids it, or leaves it to the options. */
export type Security = "required" | "optional" | "none";

/** A parsed endpoint. */
export interface Endpoint {
  /** Unchanged. */
  readonly text: string;
  /** The name in the server's certificate, and the pseudo header `:authority`. */
  readonly authority: string;
  /** `dns:host:port` or `unix:path`, as gRPC names targets. */
  readonly target: string;
  /** `host:port`, or the path of a Unix socket. */
  readonly address: string;
  /** The authority without its port and brackets. */
  readonly host: string;
  readonly security: Security;
  /** Why the address is invalid, in Go's words; undefined if it is valid. */
  readonly problem: string | undefined;
}

// An invalid address must fail like a connection does: nothing listens on port 0.
const REFUSED = "127.0.0.1:0";

/** Parses `host:port`, `http(s)://host:port`, `unix(s):path` or `unix(s)://path`. */
export function parseEndpoint(text: string): Endpoint {
  const unix = /^unix(s?):(?:\/\/)?(.*)$/s.exec(text);
  if (unix !== null) {
    const [, secure, path = ""] = unix;
    const security = secure === "s" ? "required" : "optional";
    const authority = path.slice(path.lastIndexOf("/") + 1);
    return {
      text,
      authority,
      target: `unix:${path}`,
      address: path,
      host: hostOf(authority),
      security,
      problem: undefined,
    };
  }
  // A URL's scheme may be in upper case, and a user in it is ignored.
  const url = /^(https?):\/\/(?:[^/@]*@)?([^/]*)/i.exec(text);
  const isSecure = url?.[1]?.toLowerCase() === "https";
  const security = url === null ? "optional" : isSecure ? "required" : "none";
  const address = url?.[2] ?? text;
  const host = hostOf(address);
  const problem = addressProblem(address);
  const target = `dns:${problem === undefined ? address : REFUSED}`;
  return { text, authority: address, target, address, host, security, problem };
}

function hostOf(authority: string): string {
  return authority.replace(/:[^:\]]*$/, "").replace(/^\[(.*)\]$/, "$1");
}

/** The error of Go's dialler for an address that is not a host and a port. */
function addressProblem(address: string): string | undefined {
  if (address === "") return "missing address";
  const port = splitHostPort(address)?.port;
  if (port === undefined) {
    const manyColons = address.startsWith("[") ? /\]:.*:/.test(address) : /:.*:/.test(address);
    const reason = manyColons ? "too many colons in address" : "missing port in address";
    return `address ${address}: ${reason}`;
  }
  if (!/^\d*$/.test(port)) return `lookup tcp/${port}: unknown port`;
  return Number(port) > PORT_MAX ? `address ${port}: invalid port` : undefined;
}

/** Where an endpoint's pages are, and whether TLS secures them. */
export function pagesOf(endpoint: string, tls: TlsOptions | undefined) {
  const { address, security } = parseEndpoint(endpoint);
  const isSecure = security === "required" || (security === "optional" && tls !== undefined);
  const place = addressOfUrl(/^unixs?:/.test(endpoint) ? endpoint : `http://${address}`);
  return { isSecure, place };
}
