// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { SmallDisk } from "../../stress/chaos/small-disk.ts";
import { type ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { Prometheus } from "./prometheus.ts";
import { ROOT, type Rule } from "./rules.ts";

export interface Report {
  readonly status: string;
  readonly findings: readonly { readonly severity: string; readonly summary: string }[];
}

/** A file system of 1 GiB that exists until the test has finished. */
export async function mountDisk(): Promise<SmallDisk> {
  const disk = await SmallDisk.mount(join(tempDir(), "disk"));
  onTestFinished(() => disk.unmount());
  return disk;
}

/** Real members that a real Prometheus scrapes, until the test has finished. */
export class MonitoredCluster {
  readonly cluster: TestCluster;
  readonly prometheus: Prometheus;

  private constructor(cluster: TestCluster, prometheus: Prometheus) {
    this.cluster = cluster;
    this.prometheus = prometheus;
  }

  /** The first member leads. They have a disk of their own, since the machine's may be nearly full. */
  static async start(
    servers: readonly ServerCommand[],
    rules: readonly Rule[],
    options: ClusterOptions = {},
  ): Promise<MonitoredCluster> {
    const cluster = await TestCluster.start(servers, (await mountDisk()).path, options);
    onTestFinished(() => cluster.dispose());
    await cluster.lead(0);
    return new MonitoredCluster(cluster, await Prometheus.start(rules, cluster.endpoints));
  }

  /** Returns the revision. */
  async put(key: string, value: Uint8Array | string = "v"): Promise<number> {
    const { header } = await this.cluster.ask(0, (client) =>
      client.unary(KVService.put, { key: Buffer.from(key), value: Buffer.from(value) }),
    );
    return header?.revision ?? 0;
  }

  /** Repeats `action` until the test has finished. It may fail, as requests do during an incident. */
  repeat(action: () => Promise<unknown>): void {
    let isFinished = false;
    const running = (async () => {
      while (!isFinished) await action().catch(() => {});
    })();
    onTestFinished(() => {
      isFinished = true;
      return running;
    });
  }

  doctor(): Promise<Report> {
    const endpoints = `--endpoints=${this.cluster.endpoints}`;
    const words = [join(ROOT, "bin/etcdx"), "doctor", endpoints, "--write-out=json"];
    return new Promise((resolve, reject) => {
      execFile(process.execPath, words, (error, stdout) =>
        stdout === "" ? reject(error) : resolve(JSON.parse(stdout)),
      );
    });
  }
}
