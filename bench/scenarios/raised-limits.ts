// SPDX-License-Identifier: Apache-2.0

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import {
  AuthService,
  ClusterService,
  Compare_CompareResult as CompareResult,
  Compare_CompareTarget as CompareTarget,
  KVService,
} from "../../src/api/gen/etcdserverpb.ts";
import { Client } from "../../src/client/index.ts";
import { TestCluster } from "../../test/support/harness/cluster.ts";
import { freePort } from "../../test/support/harness/free-port.ts";
import { processCpuMicros } from "../../test/support/harness/process-cpu.ts";
import type { Scenario, ScenarioContext } from "./scenario.ts";

const MESSAGE_BYTES_MAX = 2 ** 27;
const CONCURRENT = 200;
const ALL = { key: "k", rangeEnd: "l" };

interface Subject {
  readonly cluster: TestCluster;
  /** Of the leader. */
  readonly client: Client;
  /** The count of a full run, or less in a smoke run. */
  scaled(count: number): number;
  /** Kills a member, and counts its CPU time so far. */
  kill(at: number): Promise<void>;
}

interface RaisedLimit {
  /** What is done under the flags. */
  readonly text: string;
  readonly flags: readonly string[];
  readonly members?: number;
  use(subject: Subject): Promise<unknown>;
}

/** In no order. */
const keyOf = (at: number): string => `k${(at * 7919) % 1_000_003}`;
const numbers = (length: number): number[] => Array.from({ length }, (_, at) => at);

async function times(count: number, concurrent: number, call: (at: number) => Promise<unknown>) {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await call(next++);
  };
  await Promise.all(numbers(concurrent).map(work));
}

const putKeys = ({ client, scaled }: Subject, count: number): Promise<void> =>
  times(scaled(count), CONCURRENT, (at) => client.call(KVService.put, { key: keyOf(at) }));

/** Each key is compared, and then put, deleted, or deleted or read as a range. */
function mixedTxn({ client }: Subject, operations: number, round = 0): Promise<unknown> {
  const keys = numbers(operations).map((at) => `${keyOf(at)}/`);
  const isOld = { target: CompareTarget.MOD, result: CompareResult.LESS, modRevision: 2 ** 40 };
  const success = keys.map((key, at) => {
    const range = { key, rangeEnd: `${key}~` };
    const kinds = [{ requestDeleteRange: { key } }, { requestDeleteRange: range }];
    return [...kinds, { requestRange: range }][(at + round) % 6] ?? { requestPut: { key } };
  });
  return client.call(KVService.txn, { compare: keys.map((key) => ({ key, ...isOld })), success });
}

async function putAndGet({ client }: Subject, key: Uint8Array, value: Uint8Array): Promise<void> {
  await client.call(KVService.put, { key, value });
  await client.call(KVService.range, { key });
}

/** Transactions of 100 puts, over 20,000 keys, with a list after every tenth. */
function overwrite({ client, scaled }: Subject): Promise<void> {
  return times(scaled(2000), 4, async (round) => {
    const keys = numbers(100).map((at) => keyOf((100 * round + at) % 20_000));
    await client.call(KVService.txn, { success: keys.map((key) => ({ requestPut: { key } })) });
    if (round % 10 === 0) await client.call(KVService.range, { ...ALL, limit: 10 });
  });
}

const LIMITS: readonly RaisedLimit[] = [
  {
    text: "100 full transactions",
    flags: ["--max-txn-ops=1280"],
    use: (subject) => times(subject.scaled(100), 1, (round) => mixedTxn(subject, 1280, round)),
  },
  {
    text: "two transactions of 30,000 operations",
    flags: ["--max-txn-ops=100000", "--max-request-bytes=15728640"],
    use: (subject) => times(2, 1, (round) => mixedTxn(subject, subject.scaled(30_000), round)),
  },
  {
    text: "five values of 15 MB on three members",
    flags: ["--max-request-bytes=15728640"],
    members: 3,
    use: (subject) =>
      times(subject.scaled(5), 1, () => putAndGet(subject, Buffer.from("k"), Buffer.alloc(15e6))),
  },
  {
    text: "a key of 15 MB",
    flags: ["--max-request-bytes=15728640"],
    use: (subject) => putAndGet(subject, Buffer.alloc(subject.scaled(15e6), "k"), Buffer.of(1)),
  },
  {
    text: "90,000 puts and a restart",
    flags: ["--snapshot-count=100000"],
    async use(subject) {
      await putKeys(subject, 90_000);
      await subject.kill(0);
      await subject.cluster.run(0);
    },
  },
  {
    text: "a follower misses 45,000 puts",
    flags: ["--snapshot-catchup-entries=50000"],
    members: 3,
    async use(subject) {
      await subject.kill(2);
      await putKeys(subject, 45_000);
      await subject.cluster.run(2);
    },
  },
  {
    text: "200,000 puts and 200 lists",
    flags: ["--backend-batch-limit=100000", "--backend-batch-interval=10s"],
    use: overwrite,
  },
  {
    text: "200,000 puts and their compaction",
    flags: ["--compaction-batch-limit=10000"],
    async use(subject) {
      await overwrite(subject);
      const { header } = await subject.client.call(KVService.put, { key: "k" });
      const compaction = { revision: header?.revision ?? 0, physical: true };
      await subject.client.call(KVService.compact, compaction);
    },
  },
  {
    text: "3.4 GB of WAL and a restart",
    flags: ["--max-wals=50", "--max-snapshots=50", "--snapshot-count=40"],
    async use({ client, cluster, scaled, kill }) {
      // The branch that is not taken fills only the WAL.
      const failure = [{ requestPut: { key: "k", value: Buffer.alloc(1.4e6) } }];
      await times(scaled(2400), 2, () => client.call(KVService.txn, { failure }));
      await kill(0);
      await cluster.run(0);
    },
  },
  {
    text: "20,000 puts beside ten learners that are down",
    flags: ["--max-learners=10", "--strict-reconfig-check=false"],
    async use(subject) {
      await times(10, 1, async () => {
        const peerURLs = [`http://127.0.0.1:${await freePort()}`];
        await subject.client.call(ClusterService.memberAdd, { peerURLs, isLearner: true });
      });
      await putKeys(subject, 20_000);
    },
  },
  {
    text: "1,750 roles for one user",
    flags: [],
    async use({ client, scaled }) {
      await client.call(AuthService.userAdd, { name: "u", options: { noPassword: true } });
      await times(scaled(1750), 10, async (at) => {
        await client.call(AuthService.roleAdd, { name: keyOf(at) });
        await client.call(AuthService.userGrantRole, { user: "u", role: keyOf(at) });
      });
    },
  },
];

/** The CPU time of all members, including that of a restart. */
async function cpuMillis(limit: RaisedLimit, context: ScenarioContext): Promise<number> {
  await using cleanup = new AsyncDisposableStack();
  const directory = join(context.directory, String(LIMITS.indexOf(limit)));
  mkdirSync(directory);
  const commands = Array(limit.members ?? 1).fill(context.command);
  const cluster = await TestCluster.start(commands, directory, {
    hasDefaultTimeouts: true,
    args: limit.flags,
  });
  cleanup.defer(() => cluster.dispose());
  await cluster.lead(0);
  const sizes = { sendBytesMax: MESSAGE_BYTES_MAX, receiveBytesMax: MESSAGE_BYTES_MAX };
  const client = new Client({ endpoints: cluster.endpoints.slice(0, 1), ...sizes });
  cleanup.defer(() => client.close());
  const used = (): number =>
    cluster.processes.reduce((sum, { pid }) => sum + processCpuMicros(pid), 0);
  let micros = -used();
  const kill = async (at: number): Promise<void> => {
    micros += used();
    await cluster.kill(at);
    micros -= used();
  };
  const scaled = (count: number): number => (context.isSmoke ? Math.ceil(count / 1000) : count);
  await limit.use({ cluster, client, scaled, kill });
  return (micros + used()) / 1000;
}

export const raisedLimits: Scenario = {
  name: "raised-limits",
  text: "Each flag that raises a size or count is set to ten times its default or more, and the limit is used.",
  seconds: 90,
  isOptional: true,
  async round(context) {
    const figures = [];
    for (const limit of LIMITS) {
      context.signal.throwIfAborted();
      const flag = limit.flags[0] === undefined ? "" : `\`${limit.flags[0]}\`: `;
      figures.push({ row: `${flag}${limit.text}, CPU ms`, value: await cpuMillis(limit, context) });
    }
    return figures;
  },
};
