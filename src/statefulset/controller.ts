// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { errorText } from "../base/error-text.ts";
import type { Release } from "./release.ts";
import type { Rollout } from "./rollout.ts";
import type { Scaler } from "./scaler.ts";
import { type Status, serveStatus } from "./status-server.ts";

const BUSY_PAUSE_MS = 500;
/** Short enough to undo `kubectl scale --replicas 0` before the pods take it for a shutdown. */
const IDLE_PAUSE_MS = 2000;

export interface ControllerOptions {
  readonly step: () => Promise<Status>;
  /** Responds with 200 while there is nothing to do, and otherwise with the reason. */
  readonly statusUrl: URL;
  readonly log: (text: string) => void;
}

/** Takes one step after the other, until the process is killed. */
export async function runController({ step, statusUrl, log }: ControllerOptions): Promise<never> {
  let status: Status = { kind: "wait", text: "starting" };
  await serveStatus(statusUrl, () => status);
  for (;;) {
    const before: Status = status;
    status = await step().catch(retrying);
    if (status.text !== before.text) log(status.text);
    const isSettled = status.kind === "done" && before.kind === "done";
    await delay(isSettled ? IDLE_PAUSE_MS : BUSY_PAUSE_MS);
  }
}

function retrying(error: unknown): Status {
  return { kind: "wait", text: `retrying after: ${errorText(error)}` };
}

/**
 * Scaling goes first, so that a new pod tries a new template before a voter does. Restarts proceed
 * while scaling waits or fails, since the new template may be the remedy.
 */
export async function scaleAndRestart(
  release: Release,
  scaler: Scaler,
  rollout: Rollout,
): Promise<Status> {
  const scaling = await scaler.step().catch(retrying);
  if (scaling.kind === "acted") return scaling;
  const restarts = await rollout.step((await release.settings()).template);
  if (restarts.kind === "done") return scaling;
  if (restarts.kind === "acted" || scaling.kind === "done") return restarts;
  return { kind: "wait", text: `${scaling.text}; ${restarts.text}` };
}
