// SPDX-License-Identifier: Apache-2.0

import { resolveSrv } from "node:dns/promises";
import { readFileSync } from "node:fs";

export type SrvRecords = Awaited<ReturnType<typeof resolveSrv>>;

/** What `resolv.conf` says about names that are not complete. */
export interface SearchRules {
  readonly domains: readonly string[];
  /** A name with fewer dots is first looked up in the domains. */
  readonly dots: number;
}

const DOTS_DEFAULT = 1;

/**
 * The SRV records of a name. Node asks only for the name itself; Go, and so etcd, also looks in the
 * search domains, without which short names of services in Kubernetes are not found.
 * @throws the resolver's error for the name itself if there are none
 */
export function srvRecords(name: string, rules?: SearchRules): Promise<SrvRecords> {
  return searched(name, (candidate) => resolveSrv(candidate), rules);
}

/** The first successful query among the searched names. As in Go, no error ends the search. */
export async function searched<T>(
  name: string,
  query: (candidate: string) => Promise<T>,
  rules: SearchRules = readSearchRules(),
): Promise<T> {
  let failure: unknown;
  for (const candidate of searchedNames(name, rules)) {
    try {
      return await query(candidate);
    } catch (error) {
      if (candidate === name || failure === undefined) failure = error;
    }
  }
  throw failure;
}

/** The names to ask for, in order. */
export function searchedNames(name: string, { domains, dots }: SearchRules): readonly string[] {
  if (name.endsWith(".")) return [name];
  const inDomains = domains.map((domain) => `${name}.${domain}`);
  const isLong = name.split(".").length - 1 >= dots;
  return isLong ? [name, ...inDomains] : [...inDomains, name];
}

/** Reads the lines `search` (or `domain`, its older form) and `options ndots:` of `resolv.conf`. */
export function searchRules(text: string): SearchRules {
  let domains: readonly string[] = [];
  let dots = DOTS_DEFAULT;
  for (const line of text.split(/\r?\n/)) {
    const [keyword, ...values] = line.trim().split(/\s+/);
    if (keyword === "search") domains = values;
    if (keyword === "domain") domains = values.slice(0, 1);
    if (keyword !== "options") continue;
    for (const option of values) dots = Number(/^ndots:(\d+)$/.exec(option)?.[1] ?? dots);
  }
  const named = domains.map((domain) => domain.replace(/\.$/, "")).filter((name) => name !== "");
  return { domains: named, dots };
}

function readSearchRules(): SearchRules {
  try {
    return searchRules(readFileSync("/etc/resolv.conf", "utf8"));
  } catch {
    // Other systems keep these rules elsewhere; complete names are found without them.
    return { domains: [], dots: DOTS_DEFAULT };
  }
}
