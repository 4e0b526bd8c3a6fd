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
import { requireServerPlatform } from "../../base/server-platform.ts";
import { siBytes } from "../../base/si-bytes.ts";
import { printable } from "../../base/terminal-text.ts";
import type { Call } from "../../cli/command.ts";
import { badArguments, CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { failureAdvice } from "../../cli/failures/failure-text.ts";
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
import { type Cluster, withCluster } from "./cluster.ts";
import { addLearner, listedObserver } from "./membership.ts";
import { awaitsStart, preflight } from "./preflight.ts";
import { serverLine } from "./server-line.ts";
import { memberDirectory, readSetup, type Setup, writeSetup } from "./setup-file.ts";

/** Messages of the server log that a terminal shows despite their level, with the field to show. */
const SHOWN: Readonly<Record<string, string>> = {
  "copying the cluster's data": "progress",
  "made a backup": "path",
  "compared the data with the voters'": "result",
};

/** Names and URLs come from the cluster. */
const escaped = (text: string): string => text.replace(/.+/g, (line) => printable(line));
const print = ({ terminal }: Call, text: string): void => terminal.out(`${escaped(text)}\n`);

export async function runObserve(call: Call): Promise<number> {
  const argv = await (call.values.bool("leave") ? leave(call) : prepare(call)).catch((cause) => {
    if (cause instanceof CommandFailure) throw cause;
    const text = cause instanceof RpcError ? failureAdvice(cause) : errorText(cause);
    throw new CommandFailure(ExitCode.error, escaped(text), { cause });
  });
  if (argv === undefined || call.values.bool("dry-run")) return ExitCode.success;
  // The server shows its command line at /debug/vars, and that of `observe` can have a password.
  process.argv.splice(2, Infinity, "server", ...argv);
  const { stdout, stderr } = process;
  const io = { environment: call.environment, stdout, stderr, programName: "etcdx" };
  const start: StartServer = (config, logger) =>
    startServer(config, config.logging.format === "short" ? withProgress(call, logger) : logger);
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
async function prepare(call: Call): Promise<readonly string[] | undefined> {
  requireServerPlatform();
  const dataDir = call.values.text("data-dir");
  if (dataDir === "") throw badArguments("--data-dir is required");
  const setup = readSetup(dataDir);
  const url = peerUrl(call, setup);
  if (url === undefined) throw badArguments("--peer-url is required");
  const { argv, config } = serverLine(call, url, setup?.settings);
  const paths = dataPaths(dataDir, config.walDir);
  const hasWal = Wal.exists(new NodeDisk(), paths.wal);
  if (setup === undefined && (hasWal || existsSync(paths.snap)))
    throw new Error(
      `${hasWal ? paths.wal : paths.snap} belongs to another member: use an empty directory`,
    );
  if (setup?.hasLeft)
    throw new Error(`this observer has left its cluster: to add a new one, delete ${paths.member}`);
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
      return hasWal ? argv : serverLine(call, url, setup.settings, found?.members).argv;
    }
  }
  return withCluster(call, (cluster) => join(call, cluster, url));
}

async function join(call: Call, cluster: Cluster, url: MemberUrl) {
  const { settings } = cluster;
  const { config } = serverLine(call, url, settings);
  const { problems, warnings } = await preflight(cluster, config, url);
  if (problems.length > 0) throw new Error(["no observer was added:", ...problems].join("\n- "));
  print(call, planText(cluster, config));
  for (const warning of warnings) print(call, `Warning: ${warning}`);
  if (call.values.bool("dry-run")) return undefined;
  const voterUrls = cluster.members.flatMap((member) => (member.isLearner ? [] : member.peerUrls));
  const setup = { clusterId: cluster.id, peerUrl: url.text, voterUrls, settings };
  writeSetup(config.dataDir, { format: 1, ...setup, hasLeft: false });
  const isListed = cluster.members.some((member) => awaitsStart(member, url));
  const members = isListed ? cluster.members : await addLearner(cluster, url.text);
  print(call, "Added the observer. To undo that, run this command with --leave.");
  return serverLine(call, url, settings, members).argv;
}

function planText({ id, status, members, settings }: Cluster, config: ServerConfig) {
  const { backups } = config;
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
  ];
  const head = `Cluster ${id} (${names.join(", ")}; version ${status.version}) has passed the checks. The plan:`;
  return [head, ...steps.filter(Boolean)].join("\n- ");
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
    print(call, `Once it has stopped, you can delete ${memberDirectory(dataDir)}.`);
    // With a WAL it is never added again, and its disk may be full.
    if (!existsSync(dataPaths(dataDir, undefined).wal))
      writeSetup(dataDir, { ...setup, hasLeft: true });
  });
}
