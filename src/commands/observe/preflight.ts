// SPDX-License-Identifier: Apache-2.0
//
// The checks before an observer is added. None of them changes anything.

import { existsSync, readdirSync } from "node:fs";
import { dirname } from "node:path";
import { errorText } from "../../base/error-text.ts";
import { isSecureUrl } from "../../base/secure-url.ts";
import { siBytes } from "../../base/si-bytes.ts";
import { isBefore35, type Member } from "../../core/membership/index.ts";
import { diskSpace, isSameVolume } from "../../platform/disk-space.ts";
import { checkWritable, nearestExisting } from "../../platform/writable.ts";
import {
  certificateFindings,
  configuredPeerClient,
  exposureProblem,
  startProblems,
} from "../../server/assembly/index.ts";
import {
  isLoopback,
  isSecure,
  type MemberUrl,
  parseMemberUrls,
  type ServerConfig,
} from "../../server/config/index.ts";
import { listen } from "../../server/net/index.ts";
import {
  fetchCluster,
  fetchVersions,
  joinProblem,
  LONG_TIMEOUT_MS,
  readsLinearizably,
} from "../../server/peers/index.ts";
import { type Cluster, SHARED_OPTIONS } from "./cluster.ts";
import { differences } from "./differences.ts";
import { AUTO_TLS } from "./server-line.ts";
import { suitability } from "./suitability.ts";

/** In sizes of the voters' database: the received file, and a store of up to twice its size. */
const DATA_FACTOR = 3;
/** A backup is deleted only after the next one is saved. */
const BACKUP_FACTOR = 2;
/** Two segments of the WAL, and the space that a member keeps free. */
const SPARE_BYTES = 256 * 2 ** 20;
/** etcd's file grows while it sends a snapshot, and raises NOSPACE at the quota. */
const QUOTA_SHARE_MAX = 0.9;

/** Whether the member is a learner that was added at this URL, and has not run yet. */
export const awaitsStart = ({ isLearner, name, peerUrls }: Member, url: MemberUrl): boolean =>
  isLearner && name === "" && peerUrls.join() === url.text;

const titleOf = ({ name, id, peerUrls }: Member): string =>
  `${name || id.toString(16)} at ${peerUrls.join()}`;

function urlsOf(members: readonly Member[]): readonly MemberUrl[] {
  const parsed = parseMemberUrls(members.flatMap(({ peerUrls }) => peerUrls));
  return parsed.ok ? parsed.urls : [];
}

export async function preflight(cluster: Cluster, config: ServerConfig, url: MemberUrl) {
  const voters = cluster.members.filter(({ isLearner }) => !isLearner);
  const local = await startProblems(config);
  const problems = [
    ...membershipProblems(cluster, config, url),
    ...cluster.status.errors.map(
      (error) => `the cluster reports "${error.trim()}": resolve that first`,
    ),
    exposureProblem(config, voters),
    ...certificateFindings(config).map(({ text }) => text),
    ...local,
  ];
  // These need the certificates and directories.
  if (local.length === 0) {
    problems.push(...(await portProblems(config)), ...spaceProblems(cluster, config));
    problems.push(...(await voterProblems(cluster.id, voters, config)));
  }
  const differing = problems.some(Boolean) ? undefined : await differences(cluster, config);
  if (differing?.problem) problems.push(differing.problem);
  const suitable = await suitability(cluster);
  const warnings = [
    urlsOf(voters).some(({ hostname }) => hostname === url.hostname) &&
      "a voter runs on this machine: keep the observer's data and backups off the voter's disk",
    /^3\.5\.[0-4]$/.test(cluster.status.version) &&
      "etcd before 3.5.5 keeps no hashes of compactions, so the observer cannot compare its data",
    !cluster.showsSettings &&
      `the endpoint does not show the voters' settings, as with --listen-client-http-urls: after --, repeat those that they set of --${SHARED_OPTIONS.join(", --")}`,
    ...suitable.warnings,
    ...(differing?.warnings ?? []),
  ];
  const found = (texts: readonly unknown[]) => texts.filter((text) => typeof text === "string");
  return { problems: found(problems), doubts: suitable.doubts, warnings: found(warnings) };
}

function* membershipProblems({ members }: Cluster, config: ServerConfig, url: MemberUrl) {
  const others = members.filter((member) => !awaitsStart(member, url));
  const holder = others.find(({ peerUrls }) => peerUrls.includes(url.text));
  if (holder !== undefined) {
    yield `member ${titleOf(holder)} has this peer URL: choose another, or if it is an observer whose data is lost, first run this command with --leave`;
    return;
  }
  if (others.some(({ name }) => name === config.name))
    yield `a member is already named ${config.name}: set another --name`;
  const learners = others.filter(({ isLearner }) => isLearner);
  if (learners.length >= config.maxLearners)
    yield `the limit of learners is ${config.maxLearners}, and the cluster has ${learners.map(titleOf).join(", ") || "none"}: promote or remove a learner, or set a higher --max-learners on the voters and here`;
  if (!isSecure(url) && others.some(({ peerUrls }) => peerUrls.some(isSecureUrl)))
    yield `the voters use TLS between them: give --peer-url the scheme https, and set --peer-cert-file, --peer-key-file and --peer-trusted-ca-file; ${AUTO_TLS}`;
  if (isLoopback(url) && !urlsOf(others).some(isLoopback))
    yield `voters on other machines cannot reach ${url.text}: set --peer-url to this machine's address`;
}

async function portProblems(config: ServerConfig): Promise<string[]> {
  const { listenPeerUrls, listenClientUrls, listenClientHttpUrls, listenMetricsUrls } = config;
  const urls = [listenPeerUrls, listenClientUrls, listenClientHttpUrls, listenMetricsUrls].flat();
  const tried = await Promise.allSettled(
    urls
      .filter(({ socketPath }) => socketPath === undefined)
      .map(({ host }) => listen({ url: `http://${host}`, onSocket: (socket) => socket.destroy() })),
  );
  for (const each of tried) if (each.status === "fulfilled") await each.value.close();
  const remedy = "change --peer-url, --listen-client-urls or --listen-metrics-urls";
  return [
    ...tried.flatMap((each) => ("reason" in each ? errorText(each.reason) : [])),
    ...urls.flatMap(({ socketPath = ".", text }) =>
      existsSync(dirname(socketPath)) ? [] : `the directory of ${text} does not exist`,
    ),
  ].map((cause) => `${cause}; ${remedy}`);
}

function* spaceProblems({ status, settings }: Cluster, { dataDir, walDir, backups }: ServerConfig) {
  const { dbSize, dbSizeInUse } = status;
  const quotaBytes =
    status.dbSizeQuota ||
    Number(settings.find(({ name }) => name === "quota-backend-bytes")?.value);
  if (quotaBytes > 0 && dbSizeInUse > QUOTA_SHARE_MAX * quotaBytes)
    yield `the cluster uses ${siBytes(dbSizeInUse)} of a quota of ${siBytes(quotaBytes)}, and the leader's file grows during the first copy: compact it, or raise the quota`;
  if (walDir && existsSync(walDir) && readdirSync(walDir).length > 0)
    yield `--wal-dir ${walDir} is not empty: choose a new directory`;
  const [data, saved] = [nearestExisting(dataDir), nearestExisting(backups?.directory ?? dataDir)];
  checkWritable(saved, "--backup-dir");
  const dataBytes = DATA_FACTOR * dbSize + SPARE_BYTES;
  const backupBytes = BACKUP_FACTOR * dbSizeInUse;
  const needs = isSameVolume(data, saved)
    ? { [data]: dataBytes + backupBytes }
    : { [data]: dataBytes, [saved]: backupBytes };
  for (const [path, bytes] of Object.entries(needs)) {
    const { limitBytes, usedBytes } = diskSpace(path);
    if (limitBytes - usedBytes < bytes)
      yield `${path} has ${siBytes(limitBytes - usedBytes)} free, and needs ${siBytes(bytes)}: free space, or choose another directory`;
  }
}

function unreachableAdvice(voter: Member, { advertisePeerUrls }: ServerConfig): string {
  const urls = urlsOf([voter]);
  const checks = `check that it runs, the firewalls, and the --peer-… certificates${urls.some(isSecure) ? `; ${AUTO_TLS}` : ""}`;
  if (!urls.every(isLoopback)) return checks;
  const loopback =
    "its peer URL is a loopback address, so the observer must share its network: run on its machine, or with docker run --network container:NAME";
  return advertisePeerUrls.some(isLoopback) ? `${loopback}; there, ${checks}` : loopback;
}

/** Asks the peer ports, as the observer will. */
async function voterProblems(clusterId: string, voters: readonly Member[], config: ServerConfig) {
  const client = configuredPeerClient(config);
  const check = async (voter: Member): Promise<string | undefined> => {
    const { peerUrls } = voter;
    let cause = "another cluster responds there";
    const found = await fetchCluster(client, peerUrls, LONG_TIMEOUT_MS, (_, error) => {
      cause = error;
    });
    if (found?.clusterId.toString(16) !== clusterId)
      return `cannot be reached (${cause}): ${unreachableAdvice(voter, config)}`;
    const version = (await fetchVersions(client, peerUrls))?.server ?? "";
    if (isBefore35(version)) return `runs etcd ${version}: upgrade it to 3.5 first`;
    if (version === "3.5.0")
      return "runs etcd 3.5.0, which can fail at each start after a member has left: upgrade it to a later 3.5 first";
    if (await readsLinearizably(client, peerUrls)) return undefined;
    return "serves no linearizable read: find the cause with etcdx doctor";
  };
  const results = await Promise.all(voters.map(check));
  const problems = voters.flatMap((voter, at) =>
    results[at] ? `voter ${titleOf(voter)} ${results[at]}` : [],
  );
  return problems.length > 0 ? problems : [await joinProblem(client, voters)];
}
