// SPDX-License-Identifier: Apache-2.0
//
// The steps are: write the setup file, add the learner, create the WAL. A start continues after the last
// step that it finds done.

import { existsSync } from "node:fs";
import { ClusterService } from "../../api/gen/etcdserverpb.ts";
import { withoutCredentials } from "../../base/bucket-url.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import { errorText } from "../../base/error-text.ts";
import { KEYS_WITHHELD, usesClientTls } from "../../base/observer.ts";
import { requireServerPlatform } from "../../base/server-platform.ts";
import { siBytes } from "../../base/si-bytes.ts";
import { printable } from "../../base/terminal-text.ts";
import type { Call } from "../../cli/command.ts";
import { badArguments, CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { failureAdvice } from "../../client/failure-text.ts";
import { RpcError } from "../../client/index.ts";
import { Wal } from "../../core/wal/index.ts";
import { dataPaths } from "../../member/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { configuredPeerClient } from "../../server/assembly/index.ts";
import {
  joinUrls,
  type MemberUrl,
  parseMemberUrls,
  type ServerConfig,
} from "../../server/config/index.ts";
import { fetchCluster, LONG_TIMEOUT_MS } from "../../server/peers/index.ts";
import { runServer, type StartServer, startServer } from "../server/run.ts";
import { renewedPolicy } from "./client-policy.ts";
import { type Cluster, withCluster } from "./cluster.ts";
import { addLearner, listedObserver } from "./membership.ts";
import { awaitsStart, preflight } from "./preflight.ts";
import { type ServerLine, serverLine } from "./server-line.ts";
import { memberDirectory, readSetup, type Setup, writeSetup } from "./setup-file.ts";

/** Messages of the server log that a terminal shows despite their level, with the field to show. */
const SHOWN: Readonly<Record<string, string>> = {
  "copying the cluster's data": "progress",
  "made a backup": "path",
  "compared the data with the voters'": "result",
};

/** For each of the two requests before a restart. A long absence leaves a gap in the archive. */
const PROBE_MS = 1000;

/** Names and URLs come from the cluster. */
const escaped = (text: string): string => text.replace(/.+/g, (line) => printable(line));
const print = ({ terminal }: Call, text: string): void => terminal.out(`${escaped(text)}\n`);

export async function runObserve(given: Call): Promise<number> {
  // For the server, even an empty variable conflicts with a flag that `observe` adds.
  const variables = Object.entries(given.environment).filter(
    ([name, value]) => value !== "" || !name.startsWith("ETCD_"),
  );
  const call = { ...given, environment: Object.fromEntries(variables) };
  const line = await (call.values.bool("leave") ? leave(call) : prepare(call)).catch((cause) => {
    if (cause instanceof CommandFailure) throw cause;
    const text = cause instanceof RpcError ? failureAdvice(cause) : errorText(cause);
    throw new CommandFailure(ExitCode.error, escaped(text), { cause });
  });
  if (line === undefined || call.values.bool("dry-run")) return ExitCode.success;
  const { argv } = line;
  const { hasClientPolicy, distrustsCertificateNames = false } = line.config;
  // The server shows its command line at /debug/vars, and that of `observe` can have a password.
  process.argv.splice(2, Infinity, "server", ...argv);
  const { stdout, stderr } = process;
  const io = { environment: call.environment, stdout, stderr, programName: "etcdx" };
  const start: StartServer = (config, logger) =>
    startServer(
      { ...config, hasClientPolicy, distrustsCertificateNames },
      config.logging.format === "short" ? withProgress(call, logger) : logger,
    );
  const code = await runServer(argv, io, { start });
  if (code !== 0)
    print(
      call,
      "This process has failed. To remove or replace the observer, first run this command with --leave.",
    );
  return code;
}

function withProgress(call: Call, logger: Logger): Logger {
  return {
    enabled: (level) => logger.enabled(level),
    log: (level, caller, message, fields) => {
      const field = level === "info" ? SHOWN[message] : undefined;
      if (field === undefined) logger.log(level, caller, message, fields);
      else print(call, `${message}: ${fields?.[field]}`);
    },
  };
}

function peerUrl({ values }: Call, setup: Setup | undefined): MemberUrl | undefined {
  const text = values.text("peer-url") || setup?.peerUrl;
  if (text === undefined) return undefined;
  const parsed = parseMemberUrls([text]);
  const url = parsed.ok && !text.includes("@") ? parsed.urls[0] : undefined;
  if (url?.port && !["", "0.0.0.0", "::"].includes(url.hostname)) return url;
  throw badArguments(
    "--peer-url must be one URL that the voters can reach, without a user, such as https://10.0.0.4:2380",
  );
}

/** Returns the server's command line, once the cluster lists the observer. */
async function prepare(call: Call): Promise<ServerLine | undefined> {
  requireServerPlatform();
  const dataDir = call.values.text("data-dir");
  if (dataDir === "") throw badArguments("--data-dir is required");
  const setup = readSetup(dataDir);
  const url = peerUrl(call, setup);
  if (url === undefined) throw badArguments("--peer-url is required");
  const { config } = serverLine(call, url, setup);
  const paths = dataPaths(dataDir, config.walDir);
  const hasWal = Wal.exists(new NodeDisk(), paths.wal);
  if (setup === undefined && (hasWal || existsSync(paths.snap)))
    throw new Error(
      `${hasWal ? paths.wal : paths.snap} belongs to another member: use an empty directory`,
    );
  if (setup?.hasLeft)
    throw new Error(
      `this observer has left its cluster: to add a new one, move ${paths.member} aside`,
    );
  if (setup !== undefined) {
    const client = configuredPeerClient(config);
    const found = hasWal
      ? undefined
      : await fetchCluster(client, setup.voterUrls, LONG_TIMEOUT_MS, () => {});
    const own = found?.members.find(({ peerUrls }) => peerUrls.includes(setup.peerUrl));
    if ((hasWal || own) && url.text !== setup.peerUrl)
      throw new Error(
        `this observer was added at ${setup.peerUrl}: keep that --peer-url, or run --leave first`,
      );
    if (hasWal || (own && awaitsStart(own, url))) {
      print(call, `Resuming the observer of cluster ${setup.clusterId}.`);
      return serverLine(call, url, await withCurrentPolicy(call, config, setup), found?.members);
    }
  }
  return withCluster(call, (cluster) => join(call, cluster, url));
}

/** Keeps the stored policy if no voter's peer port responds. */
async function withCurrentPolicy(call: Call, config: ServerConfig, setup: Setup): Promise<Setup> {
  const client = configuredPeerClient(config);
  const lists = await Promise.all(
    setup.voterUrls.map((url) => fetchCluster(client, [url], PROBE_MS, () => {})),
  );
  const found = lists.find((list) => list?.clusterId.toString(16) === setup.clusterId);
  if (found === undefined) return setup;
  const urls = found.members.flatMap(({ isLearner, clientUrls }) => (isLearner ? [] : clientUrls));
  const clientPolicy = await renewedPolicy(setup.clientPolicy, urls, PROBE_MS);
  const current = { ...setup, clientPolicy };
  const hasChanged = (clientPolicy === undefined) !== (setup.clientPolicy === undefined);
  try {
    if (hasChanged && !call.values.bool("dry-run")) writeSetup(config.dataDir, current);
  } catch (error) {
    print(call, `Warning: failed to store the voters' client policy: ${errorText(error)}`);
  }
  return current;
}

async function join(call: Call, cluster: Cluster, url: MemberUrl) {
  const taken = { settings: cluster.settings, clientPolicy: await cluster.readClientPolicy() };
  const { config } = serverLine(call, url, taken);
  const { problems, doubts, warnings } = await preflight(cluster, config, url);
  if (doubts.length > 0 && !call.values.bool("force"))
    problems.push(...doubts, "use etcdx backup, which is no member, or add --force to join anyway");
  if (problems.length > 0) throw new Error(["no observer was added:", ...problems].join("\n- "));
  print(call, planText(cluster, config));
  for (const warning of [...doubts, ...warnings]) print(call, `Warning: ${warning}`);
  if (call.values.bool("dry-run")) return undefined;
  const voterUrls = cluster.members.flatMap((member) => (member.isLearner ? [] : member.peerUrls));
  const setup = { clusterId: cluster.id, peerUrl: url.text, voterUrls, ...taken };
  writeSetup(config.dataDir, { format: 1, ...setup, hasLeft: false });
  const isListed = cluster.members.some((member) => awaitsStart(member, url));
  const members = isListed ? cluster.members : await addLearner(cluster, url.text);
  print(call, "Added the observer. To undo that, run this command with --leave.");
  return serverLine(call, url, taken, members);
}

function planText({ id, status, members, settings }: Cluster, config: ServerConfig) {
  const { backups } = config;
  const hosts = config.clientTls.allowedHosts.join();
  const names = members.flatMap(({ name, isLearner }) => (isLearner ? [] : name));
  const steps = [
    `add the learner ${config.name} at ${joinUrls(config.advertisePeerUrls)}; it does not vote`,
    `copy ${siBytes(status.dbSize)} at revision ${status.header?.revision} to ${config.dataDir}`,
    settings.length > 0 &&
      `use the voters' settings, unless they are set here: ${settings.map(({ name, value }) => `${name}=${value}`).join(" ")}`,
    backups &&
      `save a backup every ${durationText(backups.intervalMs)} to ${backups.directory}, ${backups.recipients.length > 0 ? "" : "not "}encrypted`,
    backups?.archiveIntervalMs &&
      `archive all writes every ${durationText(backups.archiveIntervalMs)}`,
    backups?.bucket && `upload the files to ${withoutCredentials(backups.bucket)}`,
    `serve etcdx doctor and metrics at ${joinUrls(config.listenClientUrls)}`,
    usesClientTls(members) &&
      (config.hasClientPolicy
        ? `serve keys and snapshots to each client that this port accepts${hosts && ` (certificates for ${hosts})`}: repeat here any further restriction of the voters, such as --client-crl-file`
        : `serve no keys or snapshots there, ${KEYS_WITHHELD}`),
  ];
  const costs = [
    'Leave before a member is added or replaced. A new member whose --initial-cluster lacks the observer, as installers write it, exits with "member count is unequal".',
    "If the observer hangs while it receives a Raft snapshot, as in its first copy, the leader's database grows with each write, and a defragmentation blocks etcd's leader. Kill an observer that hangs; etcdx doctor has the steps.",
    names.length === 1 &&
      "The risk is higher because this cluster has only one voter: both incidents stop all writes, and --leave then fails too.",
  ];
  const head = `Cluster ${id} (${names.join(", ")}; version ${status.version}) has passed the checks. The plan:`;
  const list = (...lines: readonly unknown[]) => lines.filter(Boolean).join("\n- ");
  return `${list(head, ...steps)}\n${list("What this membership costs the cluster:", ...costs)}`;
}

async function leave(call: Call): Promise<undefined> {
  const dataDir = call.values.text("data-dir");
  const setup = dataDir === "" ? undefined : readSetup(dataDir);
  const url = setup?.peerUrl ?? peerUrl(call, undefined)?.text;
  await withCluster(call, async (cluster) => {
    if (setup !== undefined && setup.clusterId !== cluster.id) {
      throw new Error(
        `this observer belongs to cluster ${setup.clusterId}, not ${cluster.id}: correct --endpoints. A restored cluster has no observer to remove`,
      );
    }
    const own = listedObserver(cluster, dataDir, url);
    if (own === undefined) {
      const urls = cluster.members.flatMap((member) => (member.isLearner ? member.peerUrls : []));
      return print(
        call,
        `Cluster ${cluster.id} does not list this observer. Its learners: ${urls.join(", ") || "none"}`,
      );
    }
    const title = `the observer ${own.id.toString(16)} from cluster ${cluster.id}`;
    if (call.values.bool("dry-run")) return print(call, `Would remove ${title}.`);
    await cluster.call(ClusterService.memberRemove, { ID: own.id });
    print(call, `Removed ${title}. Its backups are kept.`);
    if (setup === undefined) return;
    print(
      call,
      `To add a new observer here, move ${memberDirectory(dataDir)} aside once this one has stopped. It can have writes that the backups lack.`,
    );
    // An observer that has a WAL is never added again, so it needs no record of having left, and
    // its disk may be full.
    if (!existsSync(dataPaths(dataDir, undefined).wal))
      writeSetup(dataDir, { ...setup, hasLeft: true });
  });
}
