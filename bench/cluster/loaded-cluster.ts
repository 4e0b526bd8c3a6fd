// SPDX-License-Identifier: Apache-2.0

import { type ClusterMember, TestCluster } from "../../test/support/harness/cluster.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import type { LineProcess } from "../line-process.ts";
import { newDirectory } from "../starts.ts";
import { type Order, type Round, startGoLoad } from "./go-load.ts";
import { connectionFlags, enableAuthentication, issueCertificate, ROOT } from "./security.ts";

const QUOTA_BYTES = 8 * 1024 ** 3;
const LOG_CHARACTERS_SHOWN = 2000;

export interface ClusterPlan {
  readonly members: number;
  readonly keys: number;
  readonly seed: number;
  readonly parentDir: string;
  /** Mutual TLS, for clients and between members. */
  readonly isSecure: boolean;
  /** Authentication is enabled, and the load generator logs in. */
  readonly hasUsers?: boolean;
  /** Creates the members' data below `directory` before they start. */
  readonly prepare?: (members: readonly ClusterMember[], directory: string) => Promise<void>;
}

/** A cluster that holds the data set, with its load generator. */
export class LoadedCluster {
  readonly name: string;
  readonly #cluster: TestCluster;
  readonly #load: LineProcess;

  private constructor(name: string, cluster: TestCluster, load: LineProcess) {
    this.name = name;
    this.#cluster = cluster;
    this.#load = load;
  }

  /** `cleanup` stops the processes and removes their files. */
  static async start(
    command: ServerCommand,
    plan: ClusterPlan,
    cleanup: AsyncDisposableStack,
  ): Promise<LoadedCluster> {
    const directory = newDirectory(plan.parentDir, cleanup);
    const security = plan.isSecure ? await issueCertificate(directory) : undefined;
    const commands = Array.from({ length: plan.members }, () => command);
    const args = [`--quota-backend-bytes=${QUOTA_BYTES}`];
    const cluster = await TestCluster.start(commands, directory, {
      hasDefaultTimeouts: true,
      args,
      prepare: async (members) => plan.prepare?.(members, directory),
      ...(security && { security }),
    });
    cleanup.defer(() => cluster.dispose());
    if (plan.hasUsers) await enableAuthentication(cluster);
    const flags = [
      ...(plan.hasUsers ? [`-user=${ROOT.name}:${ROOT.password}`] : []),
      ...connectionFlags(cluster, security),
      `-pids=${cluster.processes.map(({ pid }) => pid).join()}`,
      ...[`-keys=${plan.keys}`, `-seed=${plan.seed}`],
    ];
    const load = await startGoLoad(flags, cleanup);
    return new LoadedCluster(command.name, cluster, load);
  }

  get pids(): number[] {
    return this.#cluster.processes.map(({ pid }) => pid);
  }

  /** Throws if a request fails or a response is wrong. */
  async run(order: Order): Promise<Round> {
    try {
      return JSON.parse(await this.#load.request(JSON.stringify(order))) as Round;
    } catch (cause) {
      const logs = this.#cluster.processes.map(({ log }) => log.slice(-LOG_CHARACTERS_SHOWN));
      throw new Error(`${order.name} failed on ${this.name}\n${logs.join("\n---\n")}`, { cause });
    }
  }

  /** Starts a compaction of all history; not with TLS. */
  async compact(): Promise<void> {
    const post = async (method: string, request: object) => {
      const url = `http://${this.#cluster.endpoints[0]}/v3/kv/${method}`;
      const response = await fetch(url, { method: "POST", body: JSON.stringify(request) });
      if (!response.ok)
        throw new Error(`${method} failed on ${this.name}: ${await response.text()}`);
      return (await response.json()) as { header: { revision: string } };
    };
    const { revision } = (await post("range", { key: "AA==" })).header;
    await post("compaction", { revision });
  }

  /** Throws unless all members hold the same keys and history. */
  async verify(): Promise<void> {
    await this.#cluster.sameHash();
  }
}
