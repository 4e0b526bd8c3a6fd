// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import { errorText } from "../base/error-text.ts";
import { type PodMember, type ScalingStep, scalingStep } from "../core/scaling/index.ts";
import { PodCluster, type PodClusterOptions } from "./pod-cluster.ts";
import type { Release } from "./release.ts";

const BUSY_PAUSE_MS = 500;
const IDLE_PAUSE_MS = 5000;
/** Recorded in place of a token for a cluster that an earlier installation created. */
const FOUND = "earlier";

export interface ControllerOptions extends PodClusterOptions {
  readonly release: Release;
  /** Responds with 200 while the cluster has the requested size, and otherwise with the reason. */
  readonly statusUrl: URL;
  readonly log: (text: string) => void;
}

interface Status {
  readonly kind: ScalingStep["kind"];
  readonly text: string;
}

/** Takes one step after the other towards the requested size, until the process is killed. */
export async function runController(options: ControllerOptions): Promise<never> {
  const { statusUrl, log } = options;
  let status: Status = { kind: "wait", text: "starting" };
  const server = createServer((_, response) => {
    response.writeHead(status.kind === "done" ? 200 : 503).end(`${status.text}\n`);
  });
  // Without a host, Node also listens on IPv6, which may be all that a pod has.
  const host = statusUrl.hostname === "0.0.0.0" ? undefined : statusUrl.hostname;
  await once(server.listen(Number(statusUrl.port), host), "listening");
  const controller = new Controller(options);
  for (;;) {
    const before = status;
    status = await controller.step();
    if (status.text !== before.text) log(status.text);
    const isSettled = status.kind === "done" && before.kind === "done";
    await delay(isSettled ? IDLE_PAUSE_MS : BUSY_PAUSE_MS);
  }
}

class Controller {
  readonly #options: ControllerOptions;
  readonly #cluster: PodCluster;
  #quorumSeenMs = performance.now();

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.#cluster = new PodCluster(options);
  }

  async step(): Promise<Status> {
    try {
      return await this.#step();
    } catch (error) {
      this.#cluster.disconnect();
      return { kind: "wait", text: `retrying after: ${errorText(error)}` };
    }
  }

  async #step(): Promise<Status> {
    const { release, log } = this.#options;
    const cluster = this.#cluster;
    // Before the members, so that setting the pods fails if another controller has done so since.
    const scale = await release.scale();
    const { members, problem } = await this.#members(scale.pods);
    const volumes = members === undefined ? await release.volumes() : 0;
    const settings = await release.settings();
    if (members !== undefined && (await cluster.enableAuth())) log("enabled authentication");
    const step = scalingStep({
      size: settings.size,
      isCreated: settings.created !== undefined,
      pods: scale.pods,
      volumes,
      members,
      outageMs: performance.now() - this.#quorumSeenMs,
    });
    const status = (text: string): Status => ({ kind: step.kind, text });
    switch (step.kind) {
      case "record":
        await release.write(settings.version, { created: FOUND });
        return status("found the cluster of an earlier installation");
      case "scale":
        await release.setPods(scale, step.pods);
        return status(`set the number of pods to ${step.pods}`);
      case "add":
        await cluster.add(step.ordinal);
        return status(`added the member of pod ${step.ordinal}`);
      case "remove":
        await cluster.remove(step.member, members ?? []);
        return status(`removed the member of pod ${step.member.ordinal}`);
      case "moveLeader":
        await cluster.moveLeader(step.from, step.to);
        return status(`moved the leadership to pod ${step.to.ordinal}`);
      case "wait":
        return status(`waiting: ${step.reason}${problem === undefined ? "" : ` (${problem})`}`);
      case "done":
        return status(`all members are ready: ${settings.size}`);
    }
  }

  async #members(
    pods: number,
  ): Promise<{ readonly members?: PodMember[]; readonly problem?: string }> {
    try {
      const members = await this.#cluster.members(pods);
      this.#quorumSeenMs = performance.now();
      return { members };
    } catch (error) {
      this.#cluster.disconnect();
      return { problem: errorText(error) };
    }
  }
}
