// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// Adds and removes our members and genuine ones with the client program, while clients write.

import { afterEach, expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { type ClusterOptions, JOINING, TestCluster } from "../../support/harness/cluster.ts";
import { ClusterLoad, fill, type LoadResult } from "../../support/harness/cluster-load.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import type { Outcome } from "../etcdctl-process.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { problemsOf, writeSome } from "../member-swap.ts";

const etcdx = etcdxCommand();
const etcd = genuineCommand();

const ours = etcdx as ServerCommand;
const genuine = etcd as ServerCommand;
const TIMEOUT_MS = 240_000;
const LANES = 4;
const KEYS = 20_000;
const VALUE_BYTES = 500;
/** Keep so little of the log that a joining member needs the database. */
const SHORT_LOG = ["--snapshot-count=50", "--snapshot-catchup-entries=5"];
const clusters: TestCluster[] = [];

afterEach(async () => {
  for (const cluster of clusters.splice(0)) await cluster.dispose();
});

async function start(
  commands: readonly ServerCommand[],
  options?: ClusterOptions,
): Promise<TestCluster> {
  const cluster = await TestCluster.start(commands, tempDir(), options);
  clusters.push(cluster);
  return cluster;
}

function ctl(cluster: TestCluster, ...words: readonly string[]): Promise<Outcome> {
  const running = cluster.members.flatMap(({ process }) => process?.endpoint ?? []);
  // Do not ask the removed member (the first, here): if it leads, etcd often exits without
  // answering.
  const by = running.at(words[0] === "remove" ? -1 : 0);
  return runEtcdx(["ctl", `--endpoints=${by}`, "member", ...words]);
}

/** Retries the command while the strict check still rejects a member that has just started. */
async function change(cluster: TestCluster, ...words: readonly string[]): Promise<string> {
  const refused = /unhealthy cluster|not enough started|in sync with leader/;
  const { status, stdout, stderr } = await cluster.until(`member ${words.join(" ")}`, async () => {
    const outcome = await ctl(cluster, ...words);
    return refused.test(outcome.stderr) ? undefined : outcome;
  });
  expect(status, stderr).toBe(0);
  return stdout;
}

async function add(
  cluster: TestCluster,
  command: ServerCommand,
  ...more: string[]
): Promise<number> {
  await cluster.leader();
  const joined = await cluster.announce(command, {
    change: async (name, url) => {
      const output = await change(cluster, "add", name, `--peer-urls=${url}`, ...more);
      expect(output).toContain(`${name}=${url}`);
    },
  });
  await cluster.begin(joined, JOINING);
  return joined;
}

async function idText(cluster: TestCluster, at: number): Promise<string> {
  return (await cluster.id(at)).toString(16);
}

async function remove(cluster: TestCluster, at: number): Promise<void> {
  const { process } = cluster.member(at);
  await change(cluster, "remove", await idText(cluster, at));
  expect(await process?.exited()).toEqual({ code: 0, signal: null });
  cluster.members.splice(at, 1);
}

async function checkLoad(cluster: TestCluster, result: LoadResult): Promise<void> {
  expect(await problemsOf(cluster, result)).toEqual([]);
}

test("one member becomes three, five and three others, of both kinds, and nothing is lost", {
  timeout: TIMEOUT_MS,
}, async () => {
  const cluster = await start([ours]);
  const load = new ClusterLoad(cluster.endpoints, LANES);
  for (const command of [genuine, ours, genuine, ours]) {
    const joined = await add(cluster, command);
    // Until its automatic promotion, etcd rejects puts as a learner. Ours must not.
    const put = () =>
      cluster.ask(joined, (client) => client.unary(KVService.put, { key: Buffer.from("a") }));
    if (command === genuine) await cluster.until("a put at the new member", put);
    load.include(cluster.endpoints[joined] ?? "");
    await writeSome(cluster, load, 300);
  }
  for (const _ of ["first", "second"]) {
    await cluster.lead(0);
    await remove(cluster, 0);
    await writeSome(cluster, load, 300);
  }
  await checkLoad(cluster, await load.stop());
  expect((await cluster.memberNames(0)).toSorted()).toEqual(["n3", "n4", "n5"]);
});

/** Replaces the member with the client program, and starts the new one once it was added. */
async function replace(cluster: TestCluster, at: number, command: ServerCommand): Promise<void> {
  const id = await idText(cluster, at);
  const old = cluster.member(at);
  const endpoints = cluster.members.flatMap(({ process }) => process?.endpoint ?? []);
  let outcome: Promise<Outcome> | undefined;
  const joined = await cluster.announce(command, {
    change: async (name, url) => {
      const words = ["member", "replace", id, name, `--peer-urls=${url}`, "--wait=60s"];
      outcome = runEtcdx(["ctl", `--endpoints=${endpoints}`, ...words]);
      await cluster.until("the new member's place", async () => {
        const { stdout } = await ctl(cluster, "list");
        return stdout.includes(url) || undefined;
      });
    },
  });
  if (old.process === undefined) cluster.members.splice(at, 1);
  await cluster.begin(cluster.members.length - 1, JOINING);
  expect(await outcome).toMatchObject({ status: 0, stderr: "" });
  // A member of etcd publishes its name and URLs some seconds after its promotion.
  await cluster.until("all members' names", async () => {
    const names = await cluster.memberNames(cluster.members.length - 1);
    return names.every((name) => name !== "") || undefined;
  });
  if (old.process === undefined) return;
  expect(await old.process.exited()).toEqual({ code: 0, signal: null });
  cluster.members.splice(at, 1);
  expect(cluster.members).toHaveLength(joined);
}

test("a member that lives and one that is dead are replaced by others", {
  timeout: TIMEOUT_MS,
}, async () => {
  const cluster = await start([ours, genuine, ours]);
  const load = new ClusterLoad([cluster.endpoints[2] ?? ""], LANES);
  await replace(cluster, 0, genuine);
  await writeSome(cluster, load, 300);
  await cluster.kill(0);
  // If that was the leader, the election takes longer than the command's timeout.
  await cluster.leader();
  await replace(cluster, 0, ours);
  await writeSome(cluster, load, 300);
  await checkLoad(cluster, await load.stop());
  expect(await cluster.memberNames(0)).toHaveLength(3);
});

test("a replacement that stopped after removing the dead member goes on", {
  timeout: TIMEOUT_MS,
}, async () => {
  const cluster = await start([ours, genuine, genuine]);
  // Members refuse to add another one while this learner has not started.
  const nobody = "http://127.0.0.1:1";
  await change(cluster, "add", "nobody", "--learner", `--peer-urls=${nobody}`);
  const id = await idText(cluster, 0);
  await cluster.kill(0);
  // With `--wait=1ms`, an election would end the command before its first step.
  await cluster.leader();
  const joined = await cluster.announce(ours, {
    change: async (name, url) => {
      const endpoints = cluster.endpoints.slice(1).join();
      const words = ["member", "replace", id, name, `--peer-urls=${url}`, "--wait=1ms"];
      const run = () => runEtcdx(["ctl", `--endpoints=${endpoints}`, ...words]);
      const stopped = await run();
      expect(stopped.stdout).toContain(`Removing member ${id}\nAdding the new member`);
      expect(stopped.stderr).toContain("run the same command again to continue");
      const { stdout } = await ctl(cluster, "list");
      expect(stdout).not.toContain(id);
      const learner = stdout.split("\n").find((line) => line.endsWith("true"));
      await change(cluster, "remove", learner?.split(",")[0] ?? "");
      const wanted = `ETCD_INITIAL_ADVERTISE_PEER_URLS="${url}"`;
      await cluster.until(
        "a new member",
        async () => (await run()).stdout.includes(wanted) || undefined,
      );
    },
  });
  cluster.members.splice(0, 1);
  await cluster.begin(joined - 1, JOINING);
  await change(cluster, "promote", await idText(cluster, joined - 1));
  await cluster.sameHash();
});

const pairs = [
  { from: "ours", to: "genuine", leader: ours, joiner: genuine },
  { from: "genuine", to: "ours", leader: genuine, joiner: ours },
];

test.for(pairs)(
  "a member that is $to gets 20,000 keys of one that is $from while puts go on",
  { timeout: TIMEOUT_MS },
  async ({ leader, joiner }) => {
    const cluster = await start([leader], { args: SHORT_LOG });
    await cluster.ask(0, (client) => fill(client, KEYS, VALUE_BYTES));
    const load = new ClusterLoad(cluster.endpoints, LANES);
    const joined = await add(cluster, joiner, "--learner");
    await change(cluster, "promote", await idText(cluster, joined));
    await writeSome(cluster, load, 300);
    await checkLoad(cluster, await load.stop());
  },
);

test.for(pairs)(
  "a member that is $to and dies in its first snapshot of one that is $from gets another",
  { timeout: TIMEOUT_MS },
  async ({ leader, joiner }) => {
    const cluster = await start([leader], { args: SHORT_LOG, isGated: true });
    await cluster.ask(0, (client) => fill(client, KEYS, VALUE_BYTES));
    const joined = await cluster.announce(joiner, { isLearner: true });
    const gate = cluster.member(joined).gate;
    const isUnderWay = gate?.stallAfter(1_000_000);
    await cluster.begin(joined, JOINING);
    await isUnderWay;
    await cluster.kill(joined);
    gate?.reopen();
    await cluster.begin(joined, JOINING);
    await change(cluster, "promote", await idText(cluster, joined));
    await cluster.sameHash();
  },
);

test.for([
  { side: "ours", command: ours },
  { side: "genuine", command: genuine },
])(
  "changes that make no sense are refused by one that is $side, which goes on",
  { timeout: TIMEOUT_MS },
  async ({ command }) => {
    const cluster = await start([command]);
    const refusal = async (...words: string[]): Promise<string | undefined> =>
      (await ctl(cluster, ...words)).stderr.trimEnd().split("\n").at(-1);
    const first = await idText(cluster, 0);
    const url = `http://127.0.0.1:${cluster.member(0).ports.peer}`;
    const tooFew = "Error: etcdserver: re-configuration failed due to not enough started members";
    expect(await refusal("remove", first)).toBe(tooFew);
    expect(await refusal("add", "again", `--peer-urls=${url}`)).toBe(
      "Error: etcdserver: Peer URLs already exists",
    );
    // Nothing listens there, and a learner that never starts does not affect the quorum.
    await change(cluster, "add", "nobody", "--learner", "--peer-urls=http://127.0.0.1:1");
    const lost = (await ctl(cluster, "list")).stdout
      .split("\n")
      .find((line) => line.includes("true"));
    const id = lost?.split(",")[0] ?? "";
    expect(await refusal("promote", id)).toBe(
      "Error: etcdserver: can only promote a learner member which is in sync with leader",
    );
    await cluster.ask(0, (client) => client.unary(KVService.put, { key: Buffer.from("a") }));
    await change(cluster, "remove", id);
    const joiner = await cluster.announce(command, { isLearner: true });
    const { dataDir, ports } = cluster.member(joiner);
    // The list lacks the existing member and contains an unknown one.
    const wrong = [`--initial-cluster=m1=http://127.0.0.1:${ports.peer},m2=http://127.0.0.1:1`];
    const ended = await ServerProcess.runToEnd(command, {
      dataDir,
      ports,
      // With --rejoin, the member would wait for the peers that it was given.
      args: [...wrong, ...JOINING, ...(command.name === "etcdx" ? ["--rejoin=false"] : [])],
    });
    expect((await ended.exited()).code).toBe(1);
    expect(ended.log).toMatch(/cannot fetch cluster info from peer urls/);
    await cluster.ask(0, (client) => client.unary(KVService.put, { key: Buffer.from("b") }));
  },
);
