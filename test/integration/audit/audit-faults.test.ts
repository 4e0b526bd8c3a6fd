// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { execFileSync } from "node:child_process";
import {
  closeSync,
  constants,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
} from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import type { Etcd } from "../../../src/library/client.ts";
import type { TestCluster } from "../../support/harness/cluster.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { archivedCluster } from "../backups/archived-cluster.ts";
import { runOwn } from "../commands/run-ctl.ts";

const thorough = test.runIf(orLeftOut(isThorough, "faults of three members need THOROUGH=1"));
const ALL = [0, 1, 2];

interface Line {
  readonly time: string;
  readonly key: string;
  readonly revision: number;
}

async function search(files: readonly string[], prefix: string, isComplete = true) {
  const words = ["audit", "search", ...files, `--prefix=${prefix}`, "--result=ok", "-w", "json"];
  const { code, stdout, stderr } = await runOwn(utilProgram, words);
  expect(code, stderr).toBe(isComplete ? 0 : 7);
  const records = stdout.match(/.+/g) ?? [];
  if (!isComplete) expect(records.pop()).toContain('"incomplete"');
  const lines = records.map((line): Line => JSON.parse(line));
  return { lines, writes: lines.map(({ key, revision }) => `${key} ${revision}`), stderr };
}

/** Afterwards the file has all earlier lines too. */
async function recordedPut(cluster: TestCluster, etcd: Etcd, path: string, key: string) {
  await cluster.until("a put", () => etcd.put(key, ""));
  await expect.poll(() => readFileSync(path, "utf8").includes(`"${key}"`)).toBe(true);
}

/** Puts one key after another until it is stopped. */
function writer(etcd: Etcd, prefix: string) {
  const acknowledged: string[] = [];
  const stopped = new AbortController();
  const { signal } = stopped;
  const running = (async () => {
    for (let count = 0; !signal.aborted; count++) {
      const key = prefix + count;
      const revision = await etcd.put(key, "", { signal, timeoutMs: 5000 }).catch(() => 0);
      if (revision > 0) acknowledged.push(`${key} ${revision}`);
      else await etcd.get(key, { signal }).catch(() => {});
    }
  })();
  const stop = (): Promise<void> => {
    stopped.abort();
    return running;
  };
  onTestFinished(stop);
  const more = (): Promise<void> => {
    const wanted = acknowledged.length + 10;
    return expect.poll(() => acknowledged.length).toBeGreaterThan(wanted);
  };
  return { acknowledged, more, stop };
}

thorough(
  "a leader change, a silent member and a crash lose only the crashed member's last records",
  async () => {
    const { cluster, etcd, auditLog, roles, signal } = await archivedCluster();
    const [first, crashed, silent] = await roles();
    const writers = ALL.map((at) => writer(etcd(at), `/w/${at}/`));
    const progress = (...members: readonly number[]) =>
      Promise.all(members.map((at) => writers[at]?.more()));
    await progress(...ALL);
    await cluster.until("a transfer", () => cluster.lead(crashed).then(() => true));
    await progress(...ALL);
    signal(silent, "SIGSTOP");
    await progress(first, crashed);
    // The bound of the loss is a time. Without a clock: nothing before a line in the file is lost.
    const acknowledged = writers[crashed]?.acknowledged ?? [];
    const safe = [...acknowledged];
    const [marker] = safe.at(-1)?.split(" ") ?? [];
    await expect.poll(() => readFileSync(auditLog(crashed), "utf8")).toContain(`"${marker}"`);
    await cluster.kill(crashed);
    await writers[crashed]?.stop();
    signal(silent, "SIGCONT");
    await progress(first, silent);
    await Promise.all(writers.map(({ stop }) => stop()));
    await cluster.run(crashed);
    for (const at of ALL) await recordedPut(cluster, etcd(at), auditLog(at), "last");

    const { lines, writes, stderr } = await search(ALL.map(auditLog), "/w/", false);
    const recorded = new Set(writes);
    const lost = (all: readonly string[] = []) => all.filter((write) => !recorded.has(write));
    expect(
      [safe, writers[first]?.acknowledged, writers[silent]?.acknowledged].flatMap(lost),
    ).toEqual([]);
    expect(lost(acknowledged)).toEqual(
      acknowledged.slice(acknowledged.length - lost(acknowledged).length),
    );
    expect(new Set(lines.map(({ revision }) => revision)).size).toBe(lines.length);
    const times = lines.map(({ time }) => time);
    expect(times).toEqual(times.toSorted());
    expect(stderr.match(/did not close its log/g)).toHaveLength(1);
  },
  240_000,
);

/** Replaces the log by a pipe that nobody reads, and records more than the pipe holds. */
async function block(etcd: Etcd, path: string, prefix: string) {
  execFileSync("mkfifo", [`${path}.pipe`]);
  const pipe = openSync(`${path}.pipe`, constants.O_RDONLY | constants.O_NONBLOCK);
  onTestFinished(() => closeSync(pipe));
  renameSync(`${path}.pipe`, path);
  const success = Array.from({ length: 128 }, (_, at) => ({
    requestPut: { key: `${prefix}${at}`.padEnd(1000, "-") },
  }));
  await etcd.client.call(KVService.txn, { success }, { deadlineMs: Date.now() + 60_000 });
  return pipe;
}

thorough(
  "a blocked audit file stops only its member's writes, also with a silent follower",
  async () => {
    const { cluster, etcd, auditLog, roles, signal, archived } = await archivedCluster(
      "--audit-log-on-failure=reject",
    );
    const [leader, follower, silent] = await roles();
    const path = auditLog(leader);
    const isRejected = () =>
      etcd(leader)
        .put("probe", "")
        .then(
          () => false,
          (error) => String(error).includes("audit log"),
        );
    const written = (key: string) => recordedPut(cluster, etcd(leader), path, key);
    await written("before");
    signal(silent, "SIGSTOP");
    const pipe = await block(etcd(leader), path, "/blocked/");
    await expect.poll(isRejected, { interval: 200 }).toBe(true);
    await archived(leader, await etcd(follower).put("served", ""));

    rmSync(path);
    const buffer = Buffer.alloc(1 << 20);
    await cluster.until(
      "the end of the blocked write",
      async () => readSync(pipe, buffer) === 0 || undefined,
    );
    await written("last");
    expect((await search([path], "/blocked/")).lines).toHaveLength(128);

    signal(silent, "SIGCONT");
    await block(etcd(leader), path, "/unwritten/");
    const server = cluster.member(leader).process;
    expect(await server?.kill("SIGTERM")).toEqual({ code: null, signal: "SIGTERM" });
    expect(server?.log).toContain("stopped with unwritten audit records");
  },
  240_000,
);
