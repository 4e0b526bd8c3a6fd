// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { onTestFinished } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { type ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { SmallDisk } from "../../support/harness/small-disk.ts";
import { TcpRelay } from "../../support/harness/tcp-relay.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { Operator } from "./operator.ts";
import { Prometheus } from "./prometheus.ts";
import type { Rule } from "./rules.ts";

/** A file system, of 1 GiB by default, that exists until the test has finished. */
export async function mountDisk(bytes?: number): Promise<SmallDisk> {
  const disk = await SmallDisk.mount(join(tempDir(), "disk"), bytes);
  onTestFinished(() => disk.unmount());
  return disk;
}

/** Real members that a real Prometheus scrapes, until the test has finished. */
export class MonitoredCluster {
  readonly cluster: TestCluster;
  readonly prometheus: Prometheus;
  readonly operator: Operator;

  private constructor(cluster: TestCluster, prometheus: Prometheus, operator: Operator) {
    this.operator = operator;
    this.cluster = cluster;
    this.prometheus = prometheus;
  }

  /** The first member leads. They have a disk of their own, since the machine's may be nearly full. */
  static async start(
    servers: readonly ServerCommand[],
    rules: readonly Rule[],
    options: ClusterOptions = {},
  ): Promise<MonitoredCluster> {
    const relays: TcpRelay[] = [];
    onTestFinished(() => {
      for (const relay of relays) relay[Symbol.dispose]();
    });
    const advertised = (at: number) =>
      relays[at] ? [`--advertise-client-urls=http://${relays[at].endpoint}`] : [];
    const cluster = await TestCluster.start(servers, (await mountDisk()).path, {
      ...options,
      argsOf: (at) => [...advertised(at), ...(options.argsOf?.(at) ?? [])],
      async prepare(members) {
        for (const { ports } of members)
          relays.push(await TcpRelay.open(`127.0.0.1:${ports.client}`));
      },
    });
    onTestFinished(() => cluster.dispose());
    await cluster.lead(0);
    const prometheus = await Prometheus.start(rules, cluster.endpoints);
    return new MonitoredCluster(cluster, prometheus, new Operator(cluster.endpoints, relays));
  }

  /** Returns the revision. */
  async put(key: string, value: Uint8Array | string = "v"): Promise<number> {
    const { header } = await this.cluster.ask(0, (client) =>
      client.unary(KVService.put, { key: Buffer.from(key), value: Buffer.from(value) }),
    );
    return header?.revision ?? 0;
  }

  /** Repeats `action` until the test has finished, or the result is called. It may fail, as requests do during an incident. */
  repeat(action: () => Promise<unknown>): () => Promise<void> {
    let isFinished = false;
    const running = (async () => {
      while (!isFinished) await action().catch(() => {});
    })();
    const stop = (): Promise<void> => {
      isFinished = true;
      return running;
    };
    onTestFinished(stop);
    return stop;
  }

  /** Restarts a member, with these further flags. */
  async restart(at: number, ...args: readonly string[]): Promise<void> {
    const { cluster } = this;
    await cluster.kill(at, "SIGTERM");
    await cluster.begin(at, args);
    await cluster.until("a read", () =>
      cluster.ask(at, (client) => client.unary(KVService.range, { key: "k" })),
    );
  }
}
