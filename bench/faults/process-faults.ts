// SPDX-License-Identifier: Apache-2.0

import { closeSync, constants, openSync, readFileSync, readSync, writeSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import type { TestCluster } from "../../test/support/harness/cluster.ts";
import { createCgroup, run } from "../../test/support/harness/system.ts";
import {
  EITHER_ROLE,
  evidence,
  FAULTY,
  type Fault,
  type FaultContext,
  faultyProcess,
  wrapCommand,
} from "./fault.ts";

const CPU = { quotaMicros: 2000, periodMicros: 100_000 };
const COMPACTED = "finished scheduled compaction";
/** No multiple of the clients' interval, so that the transfers meet each phase of their requests. */
const TRANSFER_INTERVAL_MS = 1017;
const PIPE_POLL_MS = 50;
/** The time for a member to write what it has buffered. */
const PIPE_DRAIN_MS = 4000;

function signalFault(name: string, signal: NodeJS.Signals): Fault {
  return {
    name,
    text: `The member gets ${signal}, and is not restarted.`,
    targets: EITHER_ROLE,
    prepare: () => ({
      async apply(cluster) {
        const member = faultyProcess(cluster);
        const wasRunning = !member.hasExited;
        const startMs = performance.now();
        await member.kill(signal);
        return evidence(wasRunning, `exit after ${Math.round(performance.now() - startMs)} ms`);
      },
    }),
  };
}

const transfer: Fault = {
  name: "transfer",
  text: "Every second, `MoveLeader` transfers the leadership to the next member.",
  targets: ["cluster"],
  prepare: () => ({
    async apply(cluster, ms) {
      const endMs = performance.now() + ms;
      let count = 0;
      while (performance.now() < endMs) {
        const next = (FAULTY + ++count) % cluster.endpoints.length;
        await Promise.all([cluster.lead(next), delay(TRANSFER_INTERVAL_MS)]);
      }
      return `${count} transfers`;
    },
  }),
};

const pause: Fault = {
  name: "pause",
  text: "The member gets SIGSTOP, and SIGCONT at the end.",
  targets: EITHER_ROLE,
  prepare: () => ({
    async apply(cluster, ms) {
      const member = faultyProcess(cluster);
      await member.pause();
      await delay(ms);
      const [, state] = /\) (\w) /.exec(readFileSync(`/proc/${member.pid}/stat`, "latin1")) ?? [];
      member.resume();
      return evidence(state === "T", `process state ${state}`);
    },
  }),
};

/** Returns a function that limits a member's CPU time for a while, and counts the periods in which that had an effect. */
function cpuLimit({ directory, cleanup }: FaultContext, at: number) {
  const cgroup = createCgroup("cpu", `${basename(directory)}-${at}`, cleanup);
  const limit = (micros: number | undefined): void => {
    if (!cgroup.isV1) return cgroup.write("cpu.max", `${micros ?? "max"} ${CPU.periodMicros}`);
    cgroup.write("cpu.cfs_period_us", CPU.periodMicros);
    cgroup.write("cpu.cfs_quota_us", micros ?? -1);
  };
  return async (cluster: TestCluster, ms: number, undo: AsyncDisposableStack): Promise<number> => {
    cgroup.write("cgroup.procs", cluster.member(at).process?.pid ?? -1);
    undo.defer(() => limit(undefined));
    limit(CPU.quotaMicros);
    await delay(ms);
    limit(undefined);
    return Number(/^nr_throttled (\d+)/m.exec(cgroup.read("cpu.stat"))?.[1]);
  };
}

function starvation(
  members: readonly number[],
  fault: Pick<Fault, "name" | "text" | "targets">,
): Fault {
  return {
    ...fault,
    runsAlone: true,
    prepare(context) {
      const limits = members.map((at) => cpuLimit(context, at));
      return {
        async apply(cluster, ms, undo) {
          const periods = Math.min(
            ...(await Promise.all(limits.map((it) => it(cluster, ms, undo)))),
          );
          return evidence(periods > 0, `throttled in ${periods} periods`);
        },
      };
    },
  };
}

const cpuStarvation = starvation([FAULTY], {
  name: "cpu-starvation",
  text: "A cgroup limits the member to 2 ms of CPU time in every 100 ms.",
  targets: EITHER_ROLE,
});

const cpuStarvationOfAll = starvation([0, 1, 2], {
  name: "cpu-starvation-all",
  text: "Each member has that limit.",
  targets: ["cluster"],
});

/** Repeats a read or write of a non-blocking pipe until it would block. */
function untilBlocked(transfer: () => void): void {
  try {
    for (;;) transfer();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
  }
}

/** Compacts through a healthy member. Every member logs that. */
function compact(cluster: TestCluster): Promise<unknown> {
  return cluster.ask(FAULTY + 1, async (client) => {
    const { header } = await client.unary(KVService.range, { key: Uint8Array.of(0) });
    await client.unary(KVService.compact, { revision: header?.revision ?? 0 });
  });
}

const unreadLog: Fault = {
  name: "unread-log",
  text: "The pipe of the member's server log is full and is not read. A compaction makes the member log.",
  targets: EITHER_ROLE,
  prepare({ directory, cleanup }) {
    const path = join(directory, "log");
    run("mkfifo", path);
    const pipe = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
    cleanup.defer(() => closeSync(pipe));
    const buffer = Buffer.alloc(64 * 1024);
    let log = "";
    const read = (): void =>
      untilBlocked(() => {
        const length = readSync(pipe, buffer);
        log += buffer.toString("latin1", 0, length);
      });
    let reading = setInterval(read, PIPE_POLL_MS);
    cleanup.defer(() => clearInterval(reading));
    return {
      argsOf: () => ["--log-level=info"],
      beforeStart: ([member]) => {
        if (member) wrapCommand(member, "sh", "-c", 'exec "$@" >"$0" 2>&1', path);
      },
      async apply(cluster, ms) {
        clearInterval(reading);
        untilBlocked(() => writeSync(pipe, "\n".repeat(4096)));
        untilBlocked(() => writeSync(pipe, "\n"));
        let isDue = false;
        cluster.processes[FAULTY + 1]?.logged(COMPACTED).then(
          () => {
            isDue = true;
          },
          () => {},
        );
        // The response can time out, because the fault has begun.
        await Promise.all([delay(ms), compact(cluster).catch(() => {})]);
        const [endMs, wasDue] = [Date.now(), isDue];
        reading = setInterval(read, PIPE_POLL_MS);
        await delay(PIPE_DRAIN_MS);
        // What follows the empty lines did not fit into the pipe when it was logged.
        const delayed = log.slice(log.lastIndexOf("\n\n")).matchAll(/"ts":"(.*?)"/g);
        const lines = [...delayed].filter(([, time = ""]) => Date.parse(time) < endMs).length;
        if (lines > 0) return `log lines delayed: ${lines}`;
        // A member may drop lines instead. Then another member shows that there were some.
        return evidence(wasDue, wasDue ? "log lines dropped" : "no member logged the compaction");
      },
    };
  },
};

const none: Fault = {
  name: "none",
  text: "No fault, for reference.",
  targets: ["cluster"],
  prepare: () => ({ apply: async () => "none needed" }),
};

export const processFaults: readonly Fault[] = [
  none,
  signalFault("kill", "SIGKILL"),
  signalFault("sigterm", "SIGTERM"),
  transfer,
  pause,
  cpuStarvation,
  cpuStarvationOfAll,
  unreadLog,
];
