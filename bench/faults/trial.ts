// SPDX-License-Identifier: Apache-2.0
// One fault, or one schedule of faults, on one cluster. This program runs in its own network, mount and PID namespaces, so its
// firewall rules, mounts and processes end with it. It prints "ready" or an outcome, and after a
// line of input applies the fault and prints the outcome. It stops when its input is closed.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { TestCluster } from "../../test/support/harness/cluster.ts";
import { hasKubeApiserver, KubeApiserver } from "../../test/support/harness/kube-apiserver.ts";
import { trackMachineLoad } from "../../test/support/harness/process-cpu.ts";
import { run } from "../../test/support/harness/system.ts";
import { startGoLoad } from "../cluster/go-load.ts";
import type { LineProcess } from "../line-process.ts";
import { CASES } from "./cases.ts";
import { FAULTY, type PreparedFault, type TrialSetup } from "./fault.ts";
import { KubernetesLoad } from "./kubernetes-load.ts";
import { scheduleTrial } from "./pairs/trial.ts";
import type { KubernetesObservation, Observation, Outcome } from "./report.ts";

const MEMBERS = 3;
/** Of a whole trial without its fault. It includes the wait for the warm-up of the other clusters. */
const OVERTIME_MS_MAX = 420_000;

export interface TrialOrder extends Omit<TrialSetup, "ready"> {
  /** Of a row, or `seed-N` for a schedule. */
  readonly name: string;
  readonly faultMs: number;
  readonly recoveryMs: number;
  /** The puts, and as many gets, of each client before a single fault. */
  readonly warmPuts: number;
}

function ready(): Promise<unknown> {
  console.log("ready");
  return once(process.stdin, "data");
}

type Seen = Observation | KubernetesObservation;
/** Begins a measurement, and returns the function that ends it after `ms`. */
type Observer = () => Promise<(ms: number) => Promise<Seen>>;

function goObserver(load: LineProcess): Observer {
  return async () => {
    await load.request("start");
    return async (ms) => {
      await delay(ms);
      return JSON.parse(await load.request("stop")) as Observation;
    };
  };
}

async function kubernetesObserver(
  cluster: TestCluster,
  directory: string,
  cleanup: AsyncDisposableStack,
): Promise<Observer> {
  const api = await KubeApiserver.start(cluster.endpoints, directory);
  cleanup.defer(() => api.stop());
  const load = new KubernetesLoad(api);
  await load.open();
  const term = async () => (await cluster.status(FAULTY + 1)).raftTerm;
  return async () => {
    const before = await term();
    return async (ms) => ({ ...(await load.measure(ms)), elections: (await term()) - before });
  };
}

async function trial(order: TrialOrder, cleanup: AsyncDisposableStack): Promise<Outcome<Seen>> {
  const { server, directory, faultMs } = order;
  const chosen = CASES.find(({ name }) => name === order.name);
  if (chosen === undefined) throw new Error(`there is no fault ${order.name}`);
  const isKubernetes = chosen.load === "kubernetes";
  if (isKubernetes && !hasKubeApiserver())
    return { kind: "skipped", reason: "kube-apiserver is not on the PATH" };
  let fault: PreparedFault;
  try {
    run("ip", "link", "set", "lo", "up");
    fault = await chosen.fault.prepare({ server, directory, cleanup });
  } catch (error) {
    return { kind: "skipped", reason: String(error) };
  }
  const cluster = await TestCluster.start(Array(MEMBERS).fill(server), directory, {
    hasDefaultTimeouts: true,
    argsOf: (at) => fault.argsOf?.(at) ?? [],
    prepare: async (members) => fault.beforeStart?.(members),
  });
  cleanup.defer(async () => {
    writeFileSync(order.logFile, cluster.processes.map(({ log }) => log).join("\n---\n"));
    await cluster.dispose();
  });
  await fault.beforeLoad?.(cluster);
  const leader = chosen.target === "follower" ? FAULTY + 1 : FAULTY;
  await cluster.lead(leader);
  const urls = cluster.endpoints.map((endpoint) => `http://${endpoint}`);
  const healthy = urls.filter((_, at) => chosen.target === "cluster" || at !== FAULTY);
  const flags = [`-endpoints=${urls}`, `-observe=${healthy}`, `-warm=${order.warmPuts}`];
  if (chosen.load === "early") flags.push(`-faulty=${urls[FAULTY]}`);
  const load = await startGoLoad(flags, cleanup);
  // In a row for Kubernetes, the Go clients only warm up the members.
  if (isKubernetes) await load.kill();
  const observe = isKubernetes
    ? await kubernetesObserver(cluster, directory, cleanup)
    : goObserver(load);
  await ready();

  if ((await cluster.leader()) !== leader)
    return { kind: "unsettled", reason: "the leader changed before the fault" };
  const finish = await observe();
  const busyPercent = trackMachineLoad();
  const undo = cleanup.use(new AsyncDisposableStack());
  const [evidence, observation] = await Promise.all([
    fault.apply(cluster, faultMs, undo),
    finish(faultMs + order.recoveryMs),
  ]);
  return {
    kind: "measured",
    evidence,
    busyPercent: busyPercent(),
    ...observation,
  };
}

async function main(order: TrialOrder): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const failed = (reason: unknown): Outcome => ({ kind: "failed", reason: String(reason) });
  const [, seed] = /^seed-(\d+)$/.exec(order.name) ?? [];
  const running = seed
    ? scheduleTrial(Number(seed), { ...order, ready }, cleanup)
    : trial(order, cleanup);
  const outcome = await Promise.race([
    running.catch(failed),
    once(process.stdin.resume(), "end").then(() => failed("interrupted")),
    delay(order.faultMs + OVERTIME_MS_MAX, failed("timed out")),
  ]);
  console.log(JSON.stringify(outcome));
}

// A terminal sends SIGINT to all processes. The parent then closes the input.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => {});
// The parent may be gone, which must not prevent the cleanup.
process.stdout.on("error", () => {});
await main(JSON.parse(process.argv[2] ?? "") as TrialOrder);
process.exit();
