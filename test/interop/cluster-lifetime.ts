// SPDX-License-Identifier: Apache-2.0
//
// One scripted lifetime of a cluster, for comparing what two programs log.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { TestCluster } from "../support/harness/cluster.ts";
import type { ServerCommand } from "../support/harness/server-command.ts";
import { tempDir } from "../support/harness/temp-dir.ts";
import { Etcdctl, type EtcdctlProgram } from "./etcdctl-process.ts";

export interface LogLine {
  readonly level: string;
  readonly msg: string;
  readonly [field: string]: unknown;
}

const SNAPSHOT_COUNT = 20;

const ADMINISTRATION = [
  "user add root:secret",
  "role add root",
  "user grant-role root root",
  "user add alice:secret",
  "role add app",
  "role grant-permission app readwrite /app/ --prefix",
  "user grant-role alice app",
  "auth enable",
  "--user=alice:secret put /app/a 1",
  "--user=root:secret user passwd alice --interactive=false",
  "--user=root:secret role revoke-permission app /app/ --prefix",
  "--user=root:secret user revoke-role alice app",
  "--user=root:secret role delete app",
  "--user=root:secret user delete alice",
  "--user=root:secret auth disable",
  "put a 1",
  "put a 2",
  "lease grant 60",
  "compaction 3 --physical",
  "defrag",
  "endpoint hashkv",
];

/** The lines of all members, except those of Raft, which other tests compare. */
export async function lifetimeLog(
  command: ServerCommand,
  program: EtcdctlProgram,
): Promise<LogLine[]> {
  const directory = tempDir();
  const logOf = (at: number): string => join(directory, `${at}.log`);
  const cluster = await TestCluster.start([command, command, command], directory, {
    args: [
      "--log-level=info",
      "--bcrypt-cost=4",
      "--unsafe-no-fsync",
      `--snapshot-count=${SNAPSHOT_COUNT}`,
      "--snapshot-catchup-entries=2",
    ],
    argsOf: (at) => [`--log-outputs=${logOf(at)}`],
  });
  const ctl = (line: string): void => {
    const etcdctl = new Etcdctl(program, cluster.endpoints[0] ?? "");
    const { status, stderr } = etcdctl.run(line.split(" "), "changed\n");
    if (status !== 0) throw new Error(`${line}: ${stderr}`);
  };
  const logged = (at: number, text: string, step = (): void => {}) =>
    cluster.until(text, async () => {
      step();
      return readFileSync(logOf(at), "utf8").includes(text) || undefined;
    });
  try {
    await cluster.lead(1);
    await cluster.lead(0);
    for (const line of ADMINISTRATION) ctl(line);
    ctl(`snapshot save ${join(directory, "saved.db")}`);
    await logged(0, "saved snapshot", () => ctl("put a 3"));
    await cluster.kill(2);
    await logged(0, "peer became inactive");
    await cluster.run(2);
    await replaceMember(cluster, command, ctl);
    await cluster.kill(0, "SIGTERM");
  } finally {
    await cluster.dispose();
  }
  return [0, 1, 2, 3]
    .flatMap((at) => readFileSync(logOf(at), "utf8").split("\n"))
    .filter((line) => line.startsWith("{"))
    .map((line) => JSON.parse(line) as LogLine)
    .filter((line) => line["logger"] !== "raft" && line["caller"] !== "raft");
}

/** The new member gets a snapshot, since the Raft log is compacted. */
async function replaceMember(
  cluster: TestCluster,
  command: ServerCommand,
  ctl: (line: string) => void,
): Promise<void> {
  const retried = (line: string) =>
    cluster.until(line, async () => {
      ctl(line);
      return true;
    });
  const at = await cluster.whenHealthy(() => cluster.add(command, { isLearner: true }));
  const id = (await cluster.id(at)).toString(16);
  await cluster.until(
    "its name",
    async () => (await cluster.memberNames(0)).includes(cluster.member(at).name) || undefined,
  );
  await retried(`member promote ${id}`);
  await retried(
    `member update ${id} --peer-urls=${cluster.member(at).peerUrl.replace("127.0.0.1", "localhost")}`,
  );
  await cluster.whenHealthy(() => cluster.remove(2, 0));
}
