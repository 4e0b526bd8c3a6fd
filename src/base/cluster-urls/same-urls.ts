// SPDX-License-Identifier: Apache-2.0

import { isIPv4, isIPv6, SocketAddress } from "node:net";
import { errorText } from "../error-text.ts";
import { goQuote } from "../go-quote.ts";
import type { MemberUrl } from "./member-urls.ts";

/** Finds the address of a host by its name; rejects if there is none. */
export type HostAddress = (host: string) => Promise<string>;

/** The reason is in etcd's words. */
export type UrlsEqual =
  { readonly equal: true } | { readonly equal: false; readonly reason: string };

/**
 * Whether two lists name the same places, by etcd's rules: an address may be written in several
 * ways, or be given as the name of its host. `localhost` is only equal to itself.
 */
export async function compareUrls(
  left: readonly MemberUrl[],
  right: readonly MemberUrl[],
  addressOf: HostAddress,
): Promise<UrlsEqual> {
  if (left.length !== right.length) {
    return { equal: false, reason: `len(${goList(left)}) != len(${goList(right)})` };
  }
  if (difference(left.map(placeOf), right.map(placeOf)) === undefined) return { equal: true };
  try {
    const pair = difference(await resolved(left, addressOf), await resolved(right, addressOf));
    return pair === undefined
      ? { equal: true }
      : { equal: false, reason: `resolved urls: ${pair}` };
  } catch (error) {
    return { equal: false, reason: errorText(error) };
  }
}

function difference(left: readonly string[], right: readonly string[]): string | undefined {
  const [own, others] = [left.toSorted(), right.toSorted()];
  const at = own.findIndex((text, index) => text !== others[index]);
  return at < 0 ? undefined : `${goQuote(own[at] ?? "")} != ${goQuote(others[at] ?? "")}`;
}

function resolved(urls: readonly MemberUrl[], addressOf: HostAddress): Promise<string[]> {
  return Promise.all(
    urls.map(async (url) => {
      const { hostname, socketPath, text } = url;
      if (socketPath !== undefined || hostname === "localhost" || isAddress(hostname)) {
        return placeOf(url);
      }
      const address = await addressOf(hostname).catch((error: unknown) => {
        const reason = errorText(error);
        throw new Error(`failed to resolve ${goQuote(text)} (${reason})`, { cause: error });
      });
      return placeOf({ ...url, hostname: address });
    }),
  );
}

/** The URL with its address in the usual spelling. */
function placeOf({ scheme, hostname, port, socketPath, text }: MemberUrl): string {
  return socketPath === undefined ? `${scheme}://${hostText(hostname)}:${port}` : text;
}

function hostText(hostname: string): string {
  if (!isAddress(hostname) || isIPv4(hostname)) return hostname;
  const { address } = new SocketAddress({ address: hostname, family: "ipv6" });
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/.exec(address)?.[1];
  return mapped ?? `[${address}]`;
}

/** Addresses with a zone, such as `fe80::1%eth0`, are names for etcd. */
function isAddress(hostname: string): boolean {
  return isIPv4(hostname) || (isIPv6(hostname) && !hostname.includes("%"));
}

function goList(urls: readonly MemberUrl[]): string {
  return `[${urls.map(({ text }) => goQuote(text)).join(" ")}]`;
}
