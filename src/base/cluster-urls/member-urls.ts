// SPDX-License-Identifier: Apache-2.0

import { isIP } from "node:net";
import { splitHostPort } from "../host-port.ts";
import { parseGoUrl } from "./go-url.ts";

/** A URL that a member listens on or advertises. */
export interface MemberUrl {
  readonly scheme: "http" | "https" | "unix" | "unixs";
  /** `host:port` as given, IPv6 addresses in brackets; for unix sockets, any text. */
  readonly host: string;
  /** Only the host, without brackets. */
  readonly hostname: string;
  /** 0 for unix sockets. */
  readonly port: number;
  readonly path: string;
  /** The socket file of a unix URL, undefined otherwise. */
  readonly socketPath: string | undefined;
  /** The URL as printed by etcd. */
  readonly text: string;
}

/** Whether the URL demands TLS. */
export function isSecure({ scheme }: MemberUrl): boolean {
  return scheme === "https" || scheme === "unixs";
}

export type UrlsResult =
  | { readonly ok: true; readonly urls: readonly MemberUrl[] }
  | { readonly ok: false; readonly error: string };

/** Parses URLs by etcd's rules, sorted by their text; errors have etcd's wording. */
export function parseMemberUrls(texts: readonly string[]): UrlsResult {
  const urls: MemberUrl[] = [];
  for (const text of texts) {
    const parsed = parseMemberUrl(text.trim());
    if (typeof parsed === "string") return { ok: false, error: parsed };
    urls.push(parsed);
  }
  urls.sort((a, b) => compareText(a.text, b.text));
  return { ok: true, urls };
}

function compareText(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

function parseMemberUrl(text: string): MemberUrl | string {
  const parsed = parseGoUrl(text);
  if (!parsed.ok) return parsed.error;
  const { scheme, host, path } = parsed.url;
  switch (scheme) {
    case "http":
    case "https": {
      const split = splitHostPort(host);
      if (split === undefined) return `URL address does not have the form "host:port": ${text}`;
      if (path !== "") return `URL must not contain a path: ${text}`;
      const [hostname, port] = [split.host, Number(split.port)];
      return { scheme, host, hostname, port, path, socketPath: undefined, text: parsed.url.text };
    }
    case "unix":
    case "unixs": {
      const socketPath = host + path;
      return { scheme, host, hostname: "", port: 0, path, socketPath, text: parsed.url.text };
    }
    default:
      return `URL scheme must be http, https, unix, or unixs: ${text}`;
  }
}

function isUnix(url: MemberUrl): boolean {
  return url.scheme === "unix" || url.scheme === "unixs";
}

/** etcd listens only on IP addresses and `localhost`; undefined if all URLs are valid. */
export function checkBindUrls(urls: readonly MemberUrl[]): string | undefined {
  for (const url of urls) {
    if (isUnix(url) || url.hostname === "localhost") continue;
    const address = url.hostname.includes("%") ? "" : url.hostname;
    if (isIP(address) === 0) return `expected IP in URL for binding (${url.text})`;
  }
  return undefined;
}

/** Advertised URLs need a host; undefined if all have one. */
export function checkHostUrls(urls: readonly MemberUrl[]): string | undefined {
  for (const url of urls) {
    if (!isUnix(url) && url.hostname === "") return `unexpected empty host (${url.text})`;
  }
  return undefined;
}

/** The URLs as one comma-separated list, as printed by etcd. */
export function joinUrls(urls: readonly MemberUrl[]): string {
  return urls.map((url) => url.text).join(",");
}

export function isLoopback({ hostname }: MemberUrl): boolean {
  return /^(?:localhost|127(?:\.\d+){3}|::1)$/.test(hostname);
}
