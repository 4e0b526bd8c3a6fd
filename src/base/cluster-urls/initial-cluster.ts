// SPDX-License-Identifier: Apache-2.0

import { goQuote } from "../go-quote.ts";
import { type MemberUrl, parseMemberUrls } from "./member-urls.ts";
import { compareUrls, type HostAddress } from "./same-urls.ts";

/** Member names with their peer URLs, each list sorted. */
export type InitialCluster = ReadonlyMap<string, readonly MemberUrl[]>;

export type InitialClusterResult =
  | { readonly ok: true; readonly members: InitialCluster }
  | { readonly ok: false; readonly error: string };

/** The own settings of the member; part of a server's configuration. */
export interface OwnMember {
  readonly name: string;
  readonly initialClusterState: string;
  readonly advertisePeerUrls: readonly MemberUrl[];
}

/** Parses `name=url,name=url,…`; a name may occur several times. */
export function parseInitialCluster(text: string): InitialClusterResult {
  const texts = new Map<string, string[]>();
  for (const part of text.split(",")) {
    if (part === "") continue;
    const equals = part.indexOf("=");
    const name = equals < 0 ? part : part.slice(0, equals);
    const url = equals < 0 ? "" : part.slice(equals + 1);
    texts.set(name, [...(texts.get(name) ?? []), url]);
  }
  const members = new Map<string, readonly MemberUrl[]>();
  for (const [name, urls] of texts) {
    const parsed = parseMemberUrls(urls);
    if (!parsed.ok)
      return { ok: false, error: `error setting up initial cluster: ${parsed.error}` };
    members.set(name, parsed.urls);
  }
  return { ok: true, members };
}

/** The cluster as printed by etcd: `name=url` pairs, sorted. */
export function formatInitialCluster(members: InitialCluster): string {
  const pairs = [...members].flatMap(([name, urls]) => urls.map((url) => `${name}=${url.text}`));
  return pairs.sort().join(",");
}

/**
 * etcd's checks before a member without a log founds a cluster: its own name must be listed, with
 * the peer URLs that it advertises, and no URL may occur twice. Returns etcd's error, or undefined.
 * Not used for a member with a log; for a joining member, only name and duplicates are checked.
 */
export async function checkInitialCluster(
  config: OwnMember,
  members: InitialCluster,
  addressOf: HostAddress,
): Promise<string | undefined> {
  const own = members.get(config.name);
  if (own === undefined) {
    return `couldn't find local name ${goQuote(config.name)} in the initial cluster configuration`;
  }
  if (config.initialClusterState === "new") {
    const compared = await compareUrls(config.advertisePeerUrls, own, addressOf);
    if (!compared.equal) return describeDifference(config, own, compared.reason);
  }
  const all = [...members.values()].flat().map((url) => url.text);
  if (new Set(all).size === all.length) return undefined;
  return `initial cluster ${formatInitialCluster(members)} has duplicate url`;
}

function describeDifference(
  config: OwnMember,
  own: readonly MemberUrl[],
  reason: string,
): string | undefined {
  const configured = new Set(own.map((url) => url.text));
  const advertised = new Set(config.advertisePeerUrls.map((url) => url.text));
  const advertisedList = [...advertised].sort().join(",");
  const unannounced = [...configured].filter((text) => !advertised.has(text));
  if (unannounced.length > 0) {
    const pairs = unannounced.map((text) => `${config.name}=${text}`).join(",");
    const place = `--initial-advertise-peer-urls=${advertisedList}`;
    return `--initial-cluster has ${pairs} but missing from ${place} (${reason})`;
  }
  const cluster = formatInitialCluster(new Map([[config.name, config.advertisePeerUrls]]));
  const unlisted = [...advertised].filter((text) => !configured.has(text));
  if (unlisted.length > 0) {
    const has = `--initial-advertise-peer-urls has ${unlisted.join(",")}`;
    return `${has} but missing from --initial-cluster=${cluster}`;
  }
  return `failed to resolve ${advertisedList} to match --initial-cluster=${cluster} (${reason})`;
}
