// SPDX-License-Identifier: Apache-2.0

import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import {
  ClusterService,
  KVService,
  MaintenanceService,
  type StatusResponse,
} from "../../../src/api/gen/etcdserverpb.ts";
import { PeerGate } from "../../../src/library/embed/peer-gate.ts";
import { freePort } from "./free-port.ts";
import { GrpcClient } from "./grpc-client.ts";
import type { ServerCommand } from "./server-command.ts";
import { type Ports, type ServerExit, ServerProcess } from "./server-process.ts";

const SETTLE_MS_MAX = 60_000;
const LOOK_GAP_MS = 20;
/**
 * A pause of a busy machine must cause no election. Members derive a request timeout of 15 s from it,
 * and a shortest lease of 8 s.
 */
const ELECTION_TIMEOUT_MS = 5000;

/** One member of a cluster: its addresses stay, its process may be replaced. */
export interface ClusterMember {
  readonly name: string;
  readonly ports: Ports;
  dataDir: string;
  command: ServerCommand;
  process: ServerProcess | undefined;
  readonly peerUrl: string;
  /** Stands before the peer port, if members can be partitioned. */
  readonly gate: PeerGate | undefined;
}

/** The members' certificate and trusted authorities. */
export interface SecurityFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string;
}

export interface ClusterOptions {
  /** Positions of members that belong to the cluster but are not started with it. */
  readonly absent?: readonly number[];
  /** Additional flags for every member. */
  readonly args?: readonly string[];
  /** Additional flags for one member, by its position. */
  readonly argsOf?: (at: number) => readonly string[];
  /** Creates the members' data before they start; `list` is the value of `--initial-cluster`. */
  readonly prepare?: (members: readonly ClusterMember[], list: string) => Promise<void>;
  /** Keeps the server's own election timeout: for measurements, and for tests that wait for a timeout. */
  readonly hasDefaultTimeouts?: boolean;
  /** Puts a gate before every member's peer port, for `cutOff`. */
  readonly isGated?: boolean;
  /** Members demand certificates on all ports; the harness alone may ask them in plain text. */
  readonly security?: SecurityFiles;
}

export interface AddOptions {
  /** The member that handles the change; by default the first. */
  readonly by?: number;
  readonly isLearner?: boolean;
  /** Replaces the usual call that makes the change. */
  readonly change?: (name: string, url: string) => Promise<unknown>;
}

/** Flags of a member that joins a running cluster. */
export const JOINING = ["--initial-cluster-state=existing"];

/** Ends a wait, with the cause. */
class FinalError extends Error {
  constructor(cause: unknown) {
    super("no use in waiting", { cause });
  }
}

/** A cluster of processes on loopback, of one program or of several. */
export class TestCluster {
  readonly members: ClusterMember[] = [];
  readonly #parentDir: string;
  readonly #options: ClusterOptions;
  /** How many members there ever were: new ones never reuse the directory of a removed one. */
  #named = 0;
  /** With `--rejoin`, a first start waits for all members, and one beside etcd may take a new ID. */
  #bootstrapsAsEtcd = false;

  private constructor(parentDir: string, options: ClusterOptions) {
    this.#parentDir = parentDir;
    this.#options = options;
  }

  /** Starts one member per command, with data below `parentDir`, and waits until all are ready. */
  static async start(
    commands: readonly ServerCommand[],
    parentDir: string,
    options: ClusterOptions = {},
  ): Promise<TestCluster> {
    const cluster = new TestCluster(parentDir, options);
    for (const command of commands) cluster.members.push(await cluster.#newMember(command));
    await options.prepare?.(cluster.members, cluster.#list());
    const { absent = [] } = options;
    cluster.#bootstrapsAsEtcd =
      absent.length > 0 || commands.some(({ name }) => !name.startsWith("etcdx"));
    const present = commands.flatMap((_, at) => (absent.includes(at) ? [] : [at]));
    const starts = await Promise.allSettled(present.map((at) => cluster.run(at)));
    const failed = starts.find((start) => start.status === "rejected");
    if (failed === undefined) return cluster;
    // The caller gets no cluster, so it could not stop the members that have started.
    await cluster.dispose();
    throw failed.reason;
  }

  async #newMember(command: ServerCommand): Promise<ClusterMember> {
    const { isGated = false, security } = this.#options;
    const ports = { client: await freePort(), peer: await freePort() };
    const name = `n${++this.#named}`;
    const gate = isGated ? await PeerGate.open(ports.peer) : undefined;
    const scheme = security === undefined ? "http" : "https";
    const peerUrl = `${scheme}://127.0.0.1:${gate?.port ?? ports.peer}`;
    const dataDir = join(this.#parentDir, name);
    return { name, ports, dataDir, command, process: undefined, peerUrl, gate };
  }

  member(at: number): ClusterMember {
    const member = this.members[at];
    if (member === undefined) throw new Error(`there is no member ${at}`);
    return member;
  }

  /** Of the running members. */
  get processes(): ServerProcess[] {
    return this.members.flatMap(({ process }) => process ?? []);
  }

  get endpoints(): string[] {
    return this.members.map(({ ports }) => `127.0.0.1:${ports.client}`);
  }

  /** Starts the member's process and waits until it serves linearizable reads. */
  async run(at: number): Promise<ServerProcess> {
    const { command, dataDir, ports } = this.member(at);
    const started = await ServerProcess.start(command, { dataDir, ports, args: this.#flags(at) });
    this.member(at).process = started;
    return started;
  }

  /** Starts the member's process without waiting: a learner serves no linearizable reads. */
  async begin(at: number, args: readonly string[] = []): Promise<void> {
    const { command, dataDir, ports } = this.member(at);
    const options = { dataDir, ports, args: [...this.#flags(at), ...args] };
    this.member(at).process = await ServerProcess.begin(command, options);
  }

  #list(): string {
    return this.members.map((member) => `${member.name}=${member.peerUrl}`).join();
  }

  #flags(at: number): string[] {
    const { name, peerUrl, ports, command, dataDir } = this.member(at);
    const { args = [], argsOf, security, hasDefaultTimeouts } = this.#options;
    const isFirstStart = !existsSync(dataDir);
    const skipsRejoin =
      isFirstStart && this.#bootstrapsAsEtcd && command.name === "etcdx" && !command.isShipped;
    return [
      `--name=${name}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${this.#list()}`,
      ...(security === undefined ? [] : securityFlags(ports, security)),
      ...(hasDefaultTimeouts ? [] : [`--election-timeout=${ELECTION_TIMEOUT_MS}`]),
      ...(skipsRejoin ? ["--rejoin=false"] : []),
      ...args,
      ...(argsOf?.(at) ?? []),
    ];
  }

  async kill(at: number, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const member = this.member(at);
    await member.process?.kill(signal);
    member.process = undefined;
  }

  /** Adds a member and starts it; returns its position. */
  async add(command: ServerCommand, options: AddOptions = {}): Promise<number> {
    const at = await this.announce(command, options);
    await this.begin(at, JOINING);
    return at;
  }

  /** Adds a member without starting it; the caller starts it as a joining member. */
  async announce(command: ServerCommand, options: AddOptions = {}): Promise<number> {
    const at = this.members.length;
    const member = await this.#newMember(command);
    const request = { peerURLs: [member.peerUrl], isLearner: options.isLearner === true };
    const call = (): Promise<unknown> =>
      this.ask(options.by ?? 0, (client) => client.unary(ClusterService.memberAdd, request));
    await (options.change?.(member.name, member.peerUrl) ?? call());
    this.members.push(member);
    return at;
  }

  /** Removes the member through another one and waits until its process exits. */
  async remove(at: number, by: number): Promise<ServerExit | undefined> {
    const { header } = await this.status(at);
    const request = { ID: header?.memberId ?? 0n };
    await this.ask(by, (client) => client.unary(ClusterService.memberRemove, request));
    const ended = this.member(at).process?.exited();
    this.members.splice(at, 1);
    return ended;
  }

  /** Partitions these members from all others, in both directions; they still reach each other. */
  async cutOff(...group: readonly number[]): Promise<void> {
    const ids = await Promise.all(this.members.map((_, at) => this.id(at)));
    for (const [at, { gate }] of this.members.entries()) {
      const isInside = group.includes(at);
      if (isInside && group.length === 1) gate?.shut();
      for (const [other, id] of ids.entries()) {
        if (group.includes(other) !== isInside) gate?.refuse(id);
      }
    }
  }

  rejoin(): void {
    for (const { gate } of this.members) gate?.reopen();
  }

  /** Runs `use` with a raw client of one member. */
  async ask<T>(at: number, use: (client: GrpcClient) => Promise<T>): Promise<T> {
    const client = new GrpcClient(this.endpoints[at] ?? "");
    try {
      return await use(client);
    } finally {
      client.close();
    }
  }

  /** The member's ID, from another running member; works for stopped members too. */
  async id(at: number): Promise<bigint> {
    const { peerUrl } = this.member(at);
    const by = this.members.findIndex(({ process }) => process !== undefined);
    const request = { linearizable: false };
    const { members } = await this.ask(by, (client) =>
      client.unary(ClusterService.memberList, request),
    );
    const found = members.find(({ peerURLs }) => peerURLs.includes(peerUrl));
    if (found === undefined) throw new Error(`nobody knows ${peerUrl}`);
    return found.ID;
  }

  /** Transfers leadership to the member unless it is the leader. */
  async lead(target: number): Promise<void> {
    const leader = await this.leader();
    if (leader === target) return;
    const targetID = await this.id(target);
    await this.ask(leader, (client) => client.unary(MaintenanceService.moveLeader, { targetID }));
    await this.until("new leader", async () => (await this.leader()) === target || undefined);
  }

  /**
   * Changes the membership once the strict check finds all members connected for long enough. Raft
   * drops a change that arrives before a new leader has applied its first entry, and etcd lets the
   * caller wait, so read first.
   */
  async whenHealthy<T>(change: () => Promise<T>): Promise<T> {
    const leader = await this.leader();
    await this.ask(leader, (client) => client.unary(KVService.range, { key: Uint8Array.of(0) }));
    return this.until("healthy members", async () => {
      try {
        return await change();
      } catch (error) {
        if (!String(error).includes("unhealthy cluster")) throw new FinalError(error);
        return undefined;
      }
    });
  }

  status(at: number): Promise<StatusResponse> {
    return this.ask(at, (client) => client.unary(MaintenanceService.status, {}));
  }

  /** The member's answer at `/version`: its release and the versions of cluster and storage. */
  async versions(at: number): Promise<Readonly<Record<string, string>>> {
    const answer = await fetch(`http://${this.endpoints[at]}/version`);
    return (await answer.json()) as Record<string, string>;
  }

  /** The position of the leader, once all running members agree on one. */
  async leader(): Promise<number> {
    const running = this.members.flatMap(({ process }, at) => (process === undefined ? [] : [at]));
    return this.until("one leader", async () => {
      const all = await Promise.all(running.map((at) => this.status(at)));
      const leaders = new Set(all.map(({ leader }) => leader));
      const [leader = 0n] = leaders;
      const at = all.findIndex(({ header }) => header?.memberId === leader);
      return leaders.size === 1 && leader !== 0n ? running[at] : undefined;
    });
  }

  /** Waits until all running members have applied the same index; returns their common hash. */
  async sameHash(): Promise<number> {
    const running = this.members.flatMap(({ process }, at) => (process === undefined ? [] : [at]));
    return this.until("equal hashes", async () => {
      const all = await Promise.all(
        running.map((at) =>
          this.ask(at, async (client) => {
            await client.unary(KVService.range, { key: Uint8Array.of(0) });
            return client.unary(MaintenanceService.hashKV, {});
          }),
        ),
      );
      const seen = new Set(all.map(({ hash, header }) => `${header?.revision} ${hash}`));
      return seen.size === 1 ? all[0]?.hash : undefined;
    });
  }

  /** The names of the members, from one of them. */
  memberNames(at: number): Promise<string[]> {
    return this.ask(at, async (client) => {
      const { members } = await client.unary(ClusterService.memberList, {});
      return members.map(({ name }) => name);
    });
  }

  /** Polls until there is an answer; ignores failed calls. */
  async until<T>(
    what: string,
    look: () => Promise<T | undefined>,
    waitMs = SETTLE_MS_MAX,
  ): Promise<T> {
    const deadline = Date.now() + waitMs;
    let last: unknown;
    while (Date.now() < deadline) {
      try {
        const found = await look();
        if (found !== undefined) return found;
      } catch (error) {
        if (error instanceof FinalError) throw error.cause;
        last = error;
      }
      await new Promise((resolve) => {
        setTimeout(resolve, LOOK_GAP_MS);
      });
    }
    const logs = this.members.map(
      ({ name, process }) => `--- ${name}\n${process?.log ?? "stopped"}`,
    );
    throw new Error(`no ${what} after ${waitMs} ms: ${last}\n${logs.join("\n")}`);
  }

  async dispose(): Promise<void> {
    await Promise.all(this.members.map((_, at) => this.kill(at)));
    for (const { gate } of this.members) gate?.close();
    for (const { dataDir } of this.members) rmSync(dataDir, { recursive: true, force: true });
  }
}

function securityFlags({ client, peer }: Ports, files: SecurityFiles): string[] {
  const flags = ["", "peer-"].flatMap((prefix) => [
    `--${prefix}cert-file=${files.certFile}`,
    `--${prefix}key-file=${files.keyFile}`,
    `--${prefix}trusted-ca-file=${files.caFile}`,
    `--${prefix}client-cert-auth`,
  ]);
  return [
    `--listen-peer-urls=https://127.0.0.1:${peer}`,
    `--listen-client-urls=https://127.0.0.1:${client},http://127.0.0.1:${client}`,
    ...flags,
  ];
}
