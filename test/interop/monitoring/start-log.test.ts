// SPDX-License-Identifier: Apache-2.0
// @module-tag monitoring
//
// What genuine etcd logs at its start and stop, our member logs too: the same messages with the same
// fields, and in the same order where one step waits for the other. Ours may say more.

import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const ours = etcdxCommand();
const genuine = genuineCommand();
const LOGS = ["--log-level=info"];
const TIMEOUT_MS = 240_000;
/** After this line, the order of messages is not deterministic. */
const START_OF_WORK = "starting etcd server";
const START_OF_END = "received signal; shutting down";

/**
 * Messages of parts that only Go etcd has: bbolt, its stages, cmux, Go's errors of closed
 * listeners.
 */
const GENUINE_ALONE = [
  /^Opening (bbolt )?db|^(constructed|Constructed) a|^Skipping snapshot|^recovered v3 backend/,
  /^restore consistentIndex|^(Bootstrapping|bootstrapping|bootstrap) |^cmux::serve|^started to purge/,
  /^set cluster version from store|^updated cluster version|^ignore already added|^grpc service status|^started as single/,
  /^setting up serving from embedded|^(stopping|stopped) (in)?secure grpc server/,
  /^server has stopped; |^skipped leadership transfer|^(stopping|stopped) serving peer traffic/,
  /^(starting|started|stopping|stopped|established|lost) .*remote peer$|^set message encoder/,
  /^added remote peer|^starting initial election tick|^prober detected|^peer became inactive/,
];
/** etcd logs these only when a step is slow, or when a peer happens to be faster. */
const TIMING =
  /took too long|^slow |^trace\[|^ignored out-of-date|^peer became active|^Failed to detect schema version|^failed to update storage version/;

interface Line {
  readonly level: string;
  readonly msg: string;
  readonly logger?: string;
  readonly [field: string]: unknown;
}

/** The log lines except those of raft, which other tests compare. */
function linesOf(log: string): Line[] {
  return log
    .split("\n")
    .filter((line) => line.startsWith("{"))
    .map((line) => JSON.parse(line) as Line)
    .filter(({ logger, caller }) => logger !== "raft" && caller !== "raft")
    .filter(({ msg }) => !msg.startsWith("raft.node:") && !TIMING.test(msg));
}

const ALWAYS = new Set(["level", "ts", "caller", "msg", "logger", "stacktrace"]);
/** Our server never stops trying to publish its attributes, so it has no such timeout. */
const FIELDS_ALONE = new Set(["publish-timeout"]);

function describeLine(line: Line): string {
  const fields = Object.keys(line).filter((name) => !ALWAYS.has(name) && !FIELDS_ALONE.has(name));
  return `${line.level} ${line.msg} [${fields.join(" ")}]`;
}

/** Messages with their fields, without duplicates: etcd repeats some of its warnings. */
function told(lines: readonly Line[]): string[] {
  const common = lines.filter(({ msg }) => !GENUINE_ALONE.some((pattern) => pattern.test(msg)));
  return [...new Set(common.map(describeLine))];
}

interface Story {
  readonly start: readonly string[];
  readonly work: readonly string[];
  readonly end: readonly string[];
}

function storyOf(log: string): Story {
  const lines = linesOf(log);
  const begun = lines.findIndex(({ msg }) => msg === START_OF_WORK) + 1;
  const ended = lines.findIndex(({ msg }) => msg === START_OF_END);
  return {
    start: told(lines.slice(0, begun)),
    work: told(lines.slice(begun, ended)).sort(),
    end: told(lines.slice(ended)),
  };
}

/** Our story without what etcd's has not. */
function common(ours: Story, theirs: Story): Story {
  const both = (part: keyof Story) => ours[part].filter((line) => theirs[part].includes(line));
  return { start: both("start"), work: both("work"), end: both("end") };
}

function settingsOf(log: string): Line | undefined {
  return linesOf(log).find(({ msg }) => msg === "starting an etcd server");
}

const CHANGED = [
  "--feature-gates=LeaseCheckpoint=true,CompactHashCheck=true",
  "--auto-compaction-mode=revision",
  "--auto-compaction-retention=1000",
  "--corrupt-check-time=1h",
  "--cors=http://a:1,http://b:2",
  "--host-whitelist=localhost,b",
  "--heartbeat-interval=150",
  "--election-timeout=1750",
  "--initial-cluster-token=tok",
  "--quota-backend-bytes=-1",
];

describe("the log of a member", () => {
  const both = [genuine, ours] as [ServerCommand, ServerCommand];

  test("tells a start, a restart and a stop as etcd does", { timeout: TIMEOUT_MS }, async () => {
    const runs = both.map(async (command) => {
      const dataDir = join(tempDir(), "data");
      const first = await ServerProcess.start(command, { dataDir, args: LOGS });
      await first.logged("updated storage version");
      await first.kill("SIGTERM");
      const { ports } = first;
      const again = await ServerProcess.start(command, { dataDir, ports, args: LOGS });
      // etcd serves clients before it handles signals.
      await again.logged("successfully notified init daemon");
      await again.kill("SIGTERM");
      return [first.log, again.log];
    });
    const [expected = [], actual = []] = await Promise.all(runs);
    for (const [at, log] of expected.entries()) {
      const theirs = storyOf(log);
      expect(common(storyOf(actual[at] ?? ""), theirs)).toEqual(theirs);
    }
  });

  test("has the settings as etcd has them", { timeout: TIMEOUT_MS }, async () => {
    const runs = both.map(async (command) => {
      const server = await ServerProcess.start(command, { args: [...LOGS, ...CHANGED] });
      await server.dispose();
      const places = [server.dataDir, `:${server.ports.client}`, `:${server.ports.peer}`];
      const text = JSON.stringify(settingsOf(server.log));
      return JSON.parse(places.reduce((rest, place) => rest.replaceAll(place, "*"), text));
    });
    const [expected, actual] = await Promise.all(runs);
    const own = { ts: 0, caller: 0, "git-sha": 0, "go-version": 0 };
    expect({ ...actual, ...own }).toEqual({ ...expected, ...own });
  });

  test("tells of three members with TLS as etcd does", { timeout: TIMEOUT_MS }, async () => {
    const directory = tempDir();
    const authority = await TestAuthority.create("ca", directory);
    const security = { ...(await authority.issue("node")), caFile: authority.caFile };
    const stories: Story[] = [];
    for (const [at, command] of both.entries()) {
      const place = join(directory, `${at}`);
      const options = { security, args: LOGS };
      const cluster = await TestCluster.start(Array(3).fill(command), place, options);
      const { processes } = cluster;
      await Promise.all(processes.map((each) => each.logged("updated storage version")));
      const [last] = processes;
      if (last === undefined) throw new Error("three were started");
      await last.kill("SIGTERM");
      await cluster.dispose();
      stories.push(storyOf(last.log));
    }
    const [theirs, ours] = stories as [Story, Story];
    expect(common(ours, theirs).start).toEqual(theirs.start);
  });
});
