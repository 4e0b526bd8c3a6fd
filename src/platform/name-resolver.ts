// SPDX-License-Identifier: Apache-2.0
//
// Name resolution in which no name delays another. The system's resolver runs on libuv's thread
// pool, two lookups at a time, and a lookup cannot be canceled: two names whose queries time out
// block all others. So each name has at most one system lookup in flight, and when that is slow the
// name is also resolved as Go does it, from /etc/hosts and by DNS queries that need no thread.

import type { LookupAddress } from "node:dns";
import { lookup, lookupService, Resolver, reverse } from "node:dns/promises";
import { readFileSync } from "node:fs";
import { isIP, type LookupFunction } from "node:net";
import type { Timers } from "../base/contracts/timers.ts";
import { searched } from "./srv-records.ts";
import { systemTimers } from "./system-timers.ts";

/** How long the system's resolver runs alone. It knows more sources, such as mDNS. */
const SYSTEM_ALONE_MS = 100;
const QUERY_LIMITS = { timeout: 2000, tries: 2 } as const;

type Lookup<T> = (name: string) => Promise<T>;

/** Concurrent calls for one name share one lookup. Results are not cached. */
function shared<T, Rest extends unknown[]>(
  find: (name: string, ...rest: Rest) => Promise<T>,
): typeof find {
  const inFlight = new Map<string, Promise<T>>();
  return (name, ...rest) => {
    const found = inFlight.get(name) ?? find(name, ...rest).finally(() => inFlight.delete(name));
    inFlight.set(name, found);
    return found;
  };
}

/**
 * The outcome of `system`, or an earlier success of `direct`, which starts if `system` is slow.
 * @param direct its signal aborts when `system` has an outcome
 */
export function withFallback<T>(
  system: Lookup<T>,
  direct: (name: string, signal: AbortSignal) => Promise<T>,
  timers: Pick<Timers, "after"> = systemTimers,
): Lookup<T> {
  const [bySystem, directly] = [shared(system), shared(direct)];
  return (name) =>
    new Promise((resolve, reject) => {
      const settled = new AbortController();
      const cancel = timers.after(SYSTEM_ALONE_MS, () => {
        directly(name, settled.signal).then(resolve, () => {});
      });
      bySystem(name)
        .finally(() => {
          cancel();
          settled.abort();
        })
        .then(resolve, reject);
    });
}

export interface HostsLine {
  readonly address: string;
  readonly names: readonly string[];
}

/** The lines of a hosts file, with names in lower case. */
export function parseHosts(text: string): HostsLine[] {
  return text.split("\n").flatMap((line) => {
    const [address = "", ...names] = line.replace(/#.*/, "").trim().toLowerCase().split(/\s+/);
    return isIP(address) === 0 ? [] : [{ address, names }];
  });
}

function hostsFile(): HostsLine[] {
  try {
    return parseHosts(readFileSync("/etc/hosts", "utf8"));
  } catch {
    // Other systems keep it elsewhere, where their own resolver finds it.
    return [];
  }
}

async function queryAddresses(name: string, signal: AbortSignal): Promise<string[]> {
  signal.throwIfAborted();
  const resolver = new Resolver(QUERY_LIMITS);
  const cancel = (): void => resolver.cancel();
  signal.addEventListener("abort", cancel);
  const queries = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
  signal.removeEventListener("abort", cancel);
  const found = queries.flatMap((query) => (query.status === "fulfilled" ? query.value : []));
  if (found.length > 0) return found;
  throw queries[0].status === "rejected" ? queries[0].reason : new Error(`${name} has no address`);
}

/** The addresses of a host from /etc/hosts or DNS. Unlike the system's lookup, it can be canceled. */
export async function directAddressesOf(
  host: string,
  signal: AbortSignal,
): Promise<LookupAddress[]> {
  const name = host.toLowerCase().replace(/\.$/, "");
  const listed = hostsFile().flatMap(({ address, names }) =>
    names.includes(name) ? [address] : [],
  );
  const found =
    listed.length > 0 ? listed : await searched(host, (each) => queryAddresses(each, signal));
  return found.map((address) => ({ address, family: isIP(address) }));
}

/** All addresses of a host; rejects with the system's error if it has none. */
export const addressesOf: Lookup<LookupAddress[]> = withFallback(
  (host) => lookup(host, { all: true }),
  directAddressesOf,
);

/** One address of a host, IPv4 if it has one, as Go chooses. */
export async function addressOf(host: string): Promise<string> {
  const all = await addressesOf(host);
  return (all.find(({ family }) => family === 4) ?? all[0])?.address ?? host;
}

/** The names of an address; none if the lookups fail. */
export const namesOf: Lookup<string[]> = withFallback(
  async (address) => {
    // Of a line in /etc/hosts, the system's call has the first name, and the resolver the others.
    const first = lookupService(address, 0).then(({ hostname }) => [hostname]);
    const found = await Promise.all(
      [first, reverse(address)].map((names) => names.catch(() => [])),
    );
    return found.flat();
  },
  async (address) => {
    const listed = hostsFile().flatMap((line) => (line.address === address ? line.names : []));
    return listed.length > 0 ? listed : new Resolver(QUERY_LIMITS).reverse(address);
  },
);

/** For the `lookup` option of Node's connections. */
export const socketLookup: LookupFunction = socketLookupBy();

export function socketLookupBy(find = addressesOf): LookupFunction {
  return (host, { all, family }, done) => {
    find(host).then(
      (found) => {
        const fitting = found.filter((each) => each.family === family);
        const addresses = fitting.length > 0 ? fitting : found;
        if (all === true) done(null, addresses);
        else done(null, addresses[0]?.address ?? "", addresses[0]?.family);
      },
      (error: NodeJS.ErrnoException) => done(error, ""),
    );
  };
}
