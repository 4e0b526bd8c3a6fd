// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { type Logger, silentLogger } from "../../base/contracts/logger.ts";
import { Client } from "../../client/index.ts";
import { PeerGate } from "./peer-gate.ts";
import { checkOptions, type EmbedOptions, type RunningEtcd, startEtcd } from "./start-etcd.ts";
import { TemporaryFolder } from "./temporary-folder.ts";

const LOOK_PAUSE_MS = 50;
const ANSWER_MS_MAX = 2000;
const ELECTION_MS_MAX = 30_000;

/** An in-process cluster for testing how a program handles member failures. */
export class TemporaryCluster implements AsyncDisposable {
  /** The members, named `n1`, `n2` and so on. */
  readonly members: readonly ClusterMember[];
  readonly #folder: TemporaryFolder;

  private constructor(members: readonly ClusterMember[], folder: TemporaryFolder) {
    this.members = members;
    this.#folder = folder;
  }

  /** @internal */
  static async start(size: number, options: EmbedOptions): Promise<TemporaryCluster> {
    const folder = new TemporaryFolder();
    const paths = Array.from({ length: size }, (_, at) => join(folder.path, `n${at + 1}`));
    const gates = await Promise.all(paths.map(openGates));
    const list = gates.map(({ peers }, at) => `n${at + 1}=${urlOf(peers)}`).join();
    const members: ClusterMember[] = gates.map((own, at) => {
      const name = `n${at + 1}`;
      const flags = [
        "--unsafe-no-fsync",
        // These members never lose their data, and their gates open only once they have bootstrapped.
        "--rejoin=false",
        `--name=${name}`,
        `--data-dir=${paths[at]}`,
        `--initial-cluster=${list}`,
        `--listen-peer-urls=unix://${paths[at]}-peers`,
        `--listen-client-urls=unix://${paths[at]}-clients`,
        `--initial-advertise-peer-urls=${urlOf(own.peers)}`,
        `--advertise-client-urls=${urlOf(own.clients)}`,
      ];
      const { logger = silentLogger, flags: extra = [] } = options;
      const start = (met: () => void) =>
        startEtcd([...flags, ...extra], { logger: listening(logger, met) });
      return new ClusterMember(name, own, () => members, start);
    });
    const cluster = new TemporaryCluster(members, folder);
    try {
      await Promise.all(members.map((member) => member.heal()));
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** The client URLs of all members. */
  get clientUrls(): readonly string[] {
    return this.members.flatMap(({ clientUrls }) => clientUrls);
  }

  /** Waits until a quorum agrees on a leader, and returns it. */
  async leader(): Promise<ClusterMember> {
    return until("leader", async () => {
      const votes = await Promise.all(this.members.map((member) => member.view()));
      for (const [at, member] of this.members.entries()) {
        const id = member.isCutOff ? undefined : votes[at]?.id;
        const followers = votes.filter((vote) => id !== undefined && vote?.leader === id);
        if (followers.length > this.members.length / 2) return member;
      }
      return undefined;
    });
  }

  /** Stops all members and removes their data. */
  async stop(): Promise<void> {
    const views = await Promise.all(this.members.map((member) => member.view()));
    const isLeader = (at: number): boolean => views[at]?.id === (views[at]?.leader ?? 0n);
    // A leader would hand over to a member that is stopping, and wait for it.
    await Promise.all(this.members.filter((_, at) => !isLeader(at)).map((each) => each.end()));
    await Promise.all(this.members.filter((_, at) => isLeader(at)).map((each) => each.end()));
    this.#folder.remove();
  }

  /** Calls `stop`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

/** Looks until there is something. */
async function until<T>(what: string, look: () => Promise<T | undefined>): Promise<T> {
  const untilMs = Date.now() + ELECTION_MS_MAX;
  while (Date.now() < untilMs) {
    const found = await look();
    if (found !== undefined) return found;
    await pause(LOOK_PAUSE_MS);
  }
  throw new Error(`no ${what} within ${ELECTION_MS_MAX} ms: do most of the members run?`);
}

/** The message of a member that other members can talk to. */
const SERVES_PEERS = "serving peer traffic";

/**
 * A log that notices when the member serves others. Members that found a cluster first ask each
 * other whether there is one, and wait for seconds if they are let in and nobody can answer yet.
 */
function listening(logger: Logger, met: () => void): Logger {
  return {
    enabled: (level) => logger.enabled(level),
    log(level, caller, message, fields) {
      logger.log(level, caller, message, fields);
      if (message === SERVES_PEERS) met();
    },
  };
}

/** What stands before a member: its addresses stay the same, whatever happens to it. */
interface Gates {
  readonly clients: PeerGate;
  readonly peers: PeerGate;
}

async function openGates(path: string): Promise<Gates> {
  return {
    clients: await PeerGate.open(`${path}-clients`),
    peers: await PeerGate.open(`${path}-peers`),
  };
}

function urlOf({ port }: PeerGate): string {
  return `http://127.0.0.1:${port}`;
}

/** A member of a test cluster, with fault injection. Its URLs stay the same across restarts. */
export class ClusterMember {
  /** The member name. */
  readonly name: string;
  /** The URLs for clients of this member only. */
  readonly clientUrls: readonly string[];
  /** Whether the member is isolated. */
  isCutOff = false;
  #servesPeers = false;
  readonly #gates: Gates;
  readonly #all: () => readonly ClusterMember[];
  readonly #start: (met: () => void) => Promise<RunningEtcd>;
  #running: RunningEtcd | undefined;
  #id = 0n;

  /** @internal */
  constructor(
    name: string,
    gates: Gates,
    all: () => readonly ClusterMember[],
    start: (met: () => void) => Promise<RunningEtcd>,
  ) {
    this.name = name;
    this.clientUrls = [urlOf(gates.clients)];
    this.#gates = gates;
    this.#all = all;
    this.#start = start;
  }

  /** Stops the member and keeps its data. */
  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    this.#servesPeers = false;
    await running?.stop();
  }

  /**
   * Partitions the member from its peers; clients still reach it. Resolves when it has lost its
   * leader.
   */
  async isolate(): Promise<void> {
    this.isCutOff = true;
    this.#connect();
    await until("end of the old leadership", async () => {
      const view = await this.view();
      return view === undefined || view.leader === 0n || undefined;
    });
  }

  /** Restarts the member if it was stopped, and ends its partition if it was isolated. */
  async heal(): Promise<void> {
    this.isCutOff = false;
    this.#connect();
    if (this.#running !== undefined) return;
    this.#running = await this.#start(() => {
      this.#servesPeers = true;
      this.#connect();
    });
    this.#id = (await this.view())?.id ?? 0n;
  }

  #connect(): void {
    const members = this.#all();
    const strangers = members.filter((member) => member.isCutOff);
    for (const member of members) {
      const gate = member.#gates.peers;
      gate.reopen();
      if (member.isCutOff || !member.#servesPeers) gate.shut();
      else for (const stranger of strangers) gate.refuse(stranger.#id);
    }
  }

  /** The member's ID and that of its leader (`0n` for none); undefined if it is stopped. */
  async view(): Promise<{ readonly id: bigint; readonly leader: bigint } | undefined> {
    if (this.#running === undefined) return undefined;
    const client = new Client({ endpoints: this.clientUrls });
    try {
      const options = { deadlineMs: Date.now() + ANSWER_MS_MAX };
      const { header, leader } = await client.call(MaintenanceService.status, {}, options);
      return header && { id: header.memberId, leader };
    } catch {
      return undefined;
    } finally {
      client.close();
    }
  }

  /** Stops the member permanently and frees its ports. */
  async end(): Promise<void> {
    await this.stop();
    this.#gates.clients.close();
    this.#gates.peers.close();
  }
}

/**
 * Starts a test cluster in this process: free ports of 127.0.0.1, a temporary directory, no log.
 * Resolves when it serves clients.
 */
export async function startCluster(
  size = 3,
  options: EmbedOptions = {},
): Promise<TemporaryCluster> {
  if (!Number.isInteger(size) || size < 1)
    throw new TypeError("the size must be a positive integer");
  checkOptions(options);
  return TemporaryCluster.start(size, options);
}
