// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { isStarted, type Member, refusedJoin } from "../../core/membership/index.ts";
import type { InitialMember } from "../../member/index.ts";
import { bootstrapCluster } from "../../member/index.ts";
import { createHostLookup } from "../../platform/host-lookup.ts";
import type { BootstrapMode, FoundingOptions, Joining } from "../bootstrap/index.ts";
import { dnsMembers, registryMembers } from "../bootstrap/index.ts";
import {
  checkInitialCluster,
  compareUrls,
  type HostAddress,
  type InitialCluster,
  joinUrls,
  type MemberUrl,
  parseInitialCluster,
  parseMemberUrls,
  type ServerConfig,
} from "../config/index.ts";
import { hexId } from "./headers.ts";
import type { PeerClient } from "./peer-request.ts";
import {
  fetchCluster,
  fetchIsDowngrading,
  fetchVersions,
  LONG_TIMEOUT_MS,
  type RemoteCluster,
  SHORT_TIMEOUT_MS,
} from "./remote-cluster.ts";

const CALLER = "peers/bootstrap-mode.ts";

/** A cluster that cannot be founded or joined; the message is etcd's where etcd has one. */
export class BootstrapError extends Error {
  override readonly name = "BootstrapError";
}

/** The members that the configuration names; rejects with a `BootstrapError`. */
export async function checkedInitialCluster(
  config: ServerConfig,
  addressOf: HostAddress,
): Promise<InitialCluster> {
  const parsed = parseInitialCluster(config.initialCluster);
  if (!parsed.ok) throw new BootstrapError(parsed.error);
  const problem = await checkInitialCluster(config, parsed.members, addressOf);
  if (problem === undefined) return parsed.members;
  // Two members of one name read like one with the URLs of both.
  const named = parsed.members.get(config.name)?.length ?? 0;
  const isRepeated = named > config.advertisePeerUrls.length;
  const hint = `; ${config.name} is named ${named} times: each member needs a name of its own`;
  throw new BootstrapError(isRepeated ? problem + hint : problem);
}

/** How a member without a WAL begins: it founds a cluster, or joins the one it was added to. */
export function bootstrapMode(
  client: PeerClient,
  config: ServerConfig,
  logger: Logger,
): BootstrapMode {
  if (config.initialClusterState === "existing") {
    const joining = async () => joinedCluster(client, await withSrvMembers(config, logger), logger);
    return { kind: "join", joining };
  }
  const founding = async (): Promise<FoundingOptions> => {
    if (config.isObserver) {
      throw new BootstrapError(
        "an observer cannot bootstrap a cluster: use etcdx observe, or add it with member add --learner " +
          "and set --initial-cluster-state=existing",
      );
    }
    const found = await discovered(config, logger);
    const members = await foundingMembers(client, found, logger);
    return { members, name: config.name, token: found.initialClusterToken };
  };
  return { kind: "found", founding };
}

/** SRV records list a running cluster too; a registry only serves its bootstrap. */
async function withSrvMembers(config: ServerConfig, logger: Logger): Promise<ServerConfig> {
  const { discovery } = config;
  if (discovery?.kind !== "dns") return config;
  return { ...config, initialCluster: await dnsMembers(discovery, config, logger) };
}

/** The configuration with the members that discovery has found, if it is used. */
export async function discovered(config: ServerConfig, logger: Logger): Promise<ServerConfig> {
  const { discovery, name, advertisePeerUrls } = config;
  if (discovery === undefined || discovery.kind === "dns") return withSrvMembers(config, logger);
  const peerUrls = advertisePeerUrls.map(({ text }) => text);
  const { token } = discovery;
  const { memberId: id } = bootstrapCluster([{ name, peerUrls }], name, token).identity;
  const info = peerUrls.map((url) => `${name}=${url}`).join(",");
  const initialCluster = await registryMembers(discovery, { id, info }, logger);
  return { ...config, initialCluster, initialClusterToken: token };
}

/**
 * The members of the new cluster that the configuration names. Rejects a member that the others
 * know already: without its WAL it would vote a second time.
 */
export async function foundingMembers(
  client: PeerClient,
  config: ServerConfig,
  logger: Logger,
): Promise<InitialMember[]> {
  const configured = await checkedInitialCluster(config, loggedLookup(logger));
  const members = [...configured].map(([name, urls]) => ({
    name,
    peerUrls: urls.map((url) => url.text),
  }));
  const { memberId } = bootstrapCluster(members, config.name, config.initialClusterToken).identity;
  const known = await askOthers(client, othersIn(configured, config.name), logger, "bootstrap");
  const own = known?.members.find(({ id }) => id === memberId);
  if (own !== undefined && own.clientUrls.length > 0) {
    throw new BootstrapError(
      `member ${hexId(memberId)} has already been bootstrapped; its WAL is missing here: restore ` +
        "its data directory, or start it with --rejoin, which makes it a new member",
    );
  }
  return members;
}

/** The members that the configuration names, or discovery by DNS. */
export async function namedMembers(config: ServerConfig, logger: Logger): Promise<InitialMember[]> {
  const { initialCluster } = await withSrvMembers(config, logger);
  const parsed = parseInitialCluster(initialCluster);
  if (!parsed.ok) throw new BootstrapError(parsed.error);
  return othersIn(parsed.members, undefined);
}

function othersIn(cluster: InitialCluster, own: string | undefined): InitialMember[] {
  return [...cluster]
    .filter(([name]) => name !== own)
    .map(([name, urls]) => ({ name, peerUrls: urls.map(({ text }) => text) }));
}

/** Finds this member in the cluster that it was added to. */
export async function joinedCluster(
  client: PeerClient,
  config: ServerConfig,
  logger: Logger,
): Promise<Joining> {
  const addressOf = loggedLookup(logger);
  const configured = await checkedInitialCluster(config, addressOf);
  const cluster = await askOthers(client, othersIn(configured, config.name), logger, "join");
  if (cluster === undefined) {
    throw new BootstrapError(
      "cannot fetch cluster info from peer urls: could not retrieve cluster information from the " +
        "given URLs; start the other members first, or name their peer URLs in --initial-cluster",
    );
  }
  const own = await ownMember(config, configured, cluster, addressOf);
  // It has forgotten its votes and acknowledgements, on which a quorum may rest.
  if (isStarted(own) || (config.isObserver && own.name !== "")) {
    throw new BootstrapError(
      `member ${hexId(own.id)} has run before, but its data is missing here: remove it with member remove, and add it again`,
    );
  }
  const problem = await joinProblem(
    client,
    cluster.members.filter(({ id }) => id !== own.id),
  );
  if (problem !== undefined) throw new BootstrapError(problem);
  const identity = { memberId: own.id, clusterId: cluster.clusterId };
  return { identity, members: cluster.members };
}

/**
 * Why this release must not join these members. Asks all concurrently: a cluster that waits for this member
 * to have a quorum cannot respond to all.
 */
export async function joinProblem(
  client: PeerClient,
  others: readonly Member[],
): Promise<string | undefined> {
  const askAll = (timeoutMs: number) =>
    Promise.all(
      others.map(async ({ peerUrls }) => {
        const versions = fetchVersions(client, peerUrls, timeoutMs);
        const isDowngrading = await fetchIsDowngrading(client, peerUrls, timeoutMs);
        return { isDowngrading, versions: await versions };
      }),
    );
  const quick = await askAll(SHORT_TIMEOUT_MS);
  // One response is enough; with none, the network or DNS is slow.
  const isSlow = quick.every(({ versions }) => versions === undefined);
  const all = isSlow ? await askAll(LONG_TIMEOUT_MS) : quick;
  const told = all.flatMap(({ versions }) => versions?.cluster ?? []);
  return refusedJoin(
    told,
    all.some(({ isDowngrading }) => isDowngrading === true),
  );
}

/** The lists must name the same members, by their peer URLs. */
async function ownMember(
  config: ServerConfig,
  configured: InitialCluster,
  { members }: RemoteCluster,
  addressOf: HostAddress,
): Promise<Member> {
  const wrong = "error validating peerURLs";
  if (configured.size !== members.length) {
    throw new BootstrapError(
      `${wrong}: member count is unequal: --initial-cluster names ${configured.size} members, the ` +
        `cluster has ${members.length}; add this member first (etcdctl member add) and use its output`,
    );
  }
  let own: Member | undefined;
  for (const [name, urls] of configured) {
    const found = await memberAt(urls, members, addressOf);
    if (found === undefined) {
      const texts = urls.map(({ text }) => text);
      throw new BootstrapError(`${wrong}: unmatched member while checking PeerURLs (${texts})`);
    }
    if (name === config.name) own = found;
  }
  if (own === undefined) throw new BootstrapError(`${wrong}: ${config.name} is not in the list`);
  return own;
}

/** Looks up names only if no member has these URLs as they are. */
export async function memberAt(
  urls: readonly MemberUrl[],
  members: readonly Member[],
  addressOf: HostAddress,
): Promise<Member | undefined> {
  const text = joinUrls(urls);
  const same = members.find(({ peerUrls }) => peerUrls.toSorted().join() === text);
  if (same !== undefined) return same;
  for (const member of members) {
    const parsed = parseMemberUrls(member.peerUrls);
    if (parsed.ok && (await compareUrls(parsed.urls, urls, addressOf)).equal) return member;
  }
  return undefined;
}

export function loggedLookup(logger: Logger): HostAddress {
  return createHostLookup({
    failed: (host, error) =>
      logger.log("warn", CALLER, "failed to resolve URL Host", { host, error }),
  });
}

function askOthers(
  client: PeerClient,
  others: readonly InitialMember[],
  logger: Logger,
  purpose: "bootstrap" | "join",
): Promise<RemoteCluster | undefined> {
  const urls = others.flatMap(({ peerUrls }) => peerUrls);
  // At a bootstrap the others usually do not respond yet; a join fails without a response.
  const level = purpose === "join" ? "warn" : "debug";
  const timeoutMs = purpose === "join" ? LONG_TIMEOUT_MS : SHORT_TIMEOUT_MS;
  return fetchCluster(client, urls, timeoutMs, (address, error) =>
    logger.log(level, CALLER, "failed to get cluster response", { address, error }),
  );
}
