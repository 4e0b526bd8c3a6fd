// SPDX-License-Identifier: Apache-2.0
// Runs trials at the same time, each in its own namespaces.

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { LineProcess } from "../line-process.ts";
import { type Options, OUT_DIR } from "../options.ts";
import type { Unmeasured } from "./fault.ts";
import type { TrialOrder } from "./trial.ts";

const NAMESPACES = ["--net", "--mount", "--pid", "--fork", "--mount-proc"];
/** As long as the timeout of a request, so that each one from the time of the fault has an outcome. */
const RECOVERY_MS = 5000;
/** All clients together then write as often as a control plane of 400 nodes in its first minute. */
const WARM_PUTS = { full: 800, smoke: 10 };

export interface Trial {
  readonly name: string;
  readonly server: ServerCommand;
}

/** Says so if this machine cannot run trials. */
export function hasNamespaces(): boolean {
  const probe = spawnSync("unshare", [...NAMESPACES, "true"], { encoding: "utf8" });
  if (probe.status === 0) return true;
  const reason = probe.error?.message ?? probe.stderr.trim();
  console.log(`SKIPPED: all faults: they need root and Linux namespaces. ${reason}`);
  return false;
}

/** Starts all clusters before any fault, so that no start disturbs a measurement. */
export async function runTogether<Outcome>(
  trials: readonly Trial[],
  options: Options,
): Promise<(Outcome | Unmeasured)[]> {
  mkdirSync(OUT_DIR, { recursive: true });
  options.signal.throwIfAborted();
  await using cleanup = new AsyncDisposableStack();
  const times = { faultMs: options.seconds * 1000, recoveryMs: options.isSmoke ? 0 : RECOVERY_MS };
  const warmPuts = options.warmPuts ?? WARM_PUTS[options.isSmoke ? "smoke" : "full"];
  const children = trials.map(({ name, server }) => {
    const directory = mkdtempSync(join(options.parentDir, "etcdx-fault-"));
    cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
    const logFile = join(OUT_DIR, `${name}.${server.name.replace(/\W+/g, "-")}.log`);
    const order: TrialOrder = { ...times, warmPuts, name, server, directory, logFile };
    const program = [
      process.execPath,
      join(import.meta.dirname, "trial.ts"),
      JSON.stringify(order),
    ];
    const child = new LineProcess("the trial", ["unshare", ...NAMESPACES, ...program]);
    cleanup.defer(() => child.end());
    return child;
  });
  const interrupt = () => Promise.all(children.map((child) => child.end()));
  options.signal.addEventListener("abort", interrupt);
  cleanup.defer(() => options.signal.removeEventListener("abort", interrupt));
  const failed = (error: unknown) => JSON.stringify({ kind: "failed", reason: String(error) });
  const first = await Promise.all(children.map((child) => child.read().catch(failed)));
  const last = await Promise.all(
    children.map((child, at) =>
      first[at] === "ready" ? child.request("go").catch(failed) : (first[at] ?? ""),
    ),
  );
  options.signal.throwIfAborted();
  return last.map((line) => JSON.parse(line) as Outcome);
}
