// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Init, MethodDescriptor } from "../../../src/api/message-codec.ts";
import {
  ClusterService,
  Etcd,
  type EtcdOptions,
  KVService,
  MaintenanceService,
} from "../../../src/library/client.ts";
import { RenewableFiles, TestAuthority } from "../../support/harness/certificates.ts";
import { type ClusterMember, TestCluster } from "../../support/harness/cluster.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { shippedFlags } from "../../support/harness/shipped-flags.ts";
import { BUCKET_URL, type Bucket } from "./bucket.ts";
import type { Host } from "./host.ts";
import { GUEST } from "./rights.ts";
import { Violation } from "./violation.ts";

export const PASSWORD = "chaos";
const RECOVERY_MS_MAX = 60_000;
const LOOK_PAUSE_MS = 50;
/** Long enough for a login and a call on a machine that is busy with other tests. */
const CALL_MS_MAX = 3_000;
/** No clock jumps beyond the end of a certificate, which members would refuse. */
const LONG = { lifeMs: 3 * 24 * 60 * 60 * 1000 };
const NOTHING = { key: Uint8Array.of(1) };
const LEARNER_URL = "https://127.0.0.1:1";
const LOG_CHARACTERS = 4_000;
/** Members look at their files at most once a second. */
const NOTICE_MS = 1_500;
/** A short log, so that members which were away get a whole state. */
const FLAGS = [
  "--snapshot-count=500",
  "--max-wals=2",
  "--max-snapshots=2",
  "--bcrypt-cost=4",
  "--log-level=info",
  // Clients have passwords; certificates are for members.
  "--client-cert-auth=false",
  "--trusted-ca-file=",
];

const ARCHIVE_FLAGS = [
  "--archive",
  "--archive-interval=1s",
  "--backup-interval=20s",
  "--backup-keep=0",
];

/** A member that has joined again may not do so earlier; a little more, since it counts in seconds. */
const REJOIN_PAUSE_MS = 10 * 60_000 + 5_000;

/** A full disk ends a member, which says so; for want of memory the kernel kills it. */
const EXCUSES = /^SIGKILL|ENOSPC|no space left/;

/** A cluster over TLS and with users, one member on each host. */
export class Members {
  readonly cluster: TestCluster;
  readonly hosts: readonly Host[];
  /** The machine with the backup directory that all members share, if they archive. */
  archive: Host | undefined;
  bucket: Bucket | undefined;
  readonly #files: RenewableFiles;
  readonly #authorities: [TestAuthority, TestAuthority];
  readonly #isMixed: boolean;
  /** A client of each member, as root. */
  readonly #roots: readonly Etcd[];
  #compacted = 0;

  private constructor(
    cluster: TestCluster,
    hosts: readonly Host[],
    files: RenewableFiles,
    authorities: [TestAuthority, TestAuthority],
    isMixed: boolean,
  ) {
    this.cluster = cluster;
    this.hosts = hosts;
    this.#files = files;
    this.#authorities = authorities;
    this.#isMixed = isMixed;
    this.#roots = hosts.map((_, at) => this.connect(at));
  }

  static async start(
    directory: string,
    hosts: readonly Host[],
    commands: readonly ServerCommand[],
    isShipped: boolean,
    archive: Host | undefined,
    bucket: Bucket | undefined,
  ): Promise<Members> {
    const authorities: [TestAuthority, TestAuthority] = [
      await TestAuthority.create("first", directory),
      await TestAuthority.create("second", directory),
    ];
    const files = new RenewableFiles(directory);
    files.trust(...authorities);
    files.show(await authorities[0].issue("member", LONG));
    const cluster = await TestCluster.start(
      hosts.map((host, at) => host.command(commands[at] as ServerCommand)),
      directory,
      {
        hasDefaultTimeouts: true,
        security: files,
        args: FLAGS,
        argsOf: (at) => [
          `--log-outputs=stderr,${join(directory, `n${at + 1}.log`)}`,
          // etcd 3.5 lacks this flag. Its log is short after a restart.
          ...(commands[at]?.name.startsWith("etcd 3.5") ? [] : ["--snapshot-catchup-entries=100"]),
          ...(isShipped && isOurs(commands[at]) ? shippedFlags(hosts[at]?.directory ?? "") : []),
          ...(rejoins(commands[at], hosts[at]) ? ["--rejoin"] : []),
          ...(archive && isOurs(commands[at])
            ? [...ARCHIVE_FLAGS, `--backup-dir=${archive.directory}`]
            : []),
          ...(bucket && isOurs(commands[at]) ? [`--backup-to=${BUCKET_URL}`] : []),
        ],
        prepare: async (members) => {
          for (const [at, member] of members.entries()) {
            member.dataDir = join(hosts[at]?.directory ?? "", "data");
          }
        },
      },
    );
    const isMixed = new Set(commands).size > 1;
    const members = new Members(cluster, hosts, files, authorities, isMixed);
    members.archive = archive;
    members.bucket = bucket;
    await members.#addUsers();
    return members;
  }

  async #addUsers(): Promise<void> {
    const etcd = new Etcd(this.#endpoints, { tls: this.#tls });
    await etcd.auth.addRole(GUEST);
    await etcd.auth.addUser("root", { password: PASSWORD, roles: ["root"] });
    await etcd.auth.addUser(GUEST, { password: PASSWORD, roles: [GUEST] });
    await etcd.auth.enable();
    etcd.close();
  }

  get #endpoints(): string[] {
    return this.cluster.endpoints.map((endpoint) => `https://${endpoint}`);
  }

  get #tls(): EtcdOptions["tls"] {
    const texts = this.#authorities.map(({ caFile }) => readFileSync(caFile, "utf8"));
    return { authorities: texts.join("\n") };
  }

  /** Where to, and what a client has to know. */
  access(member?: number, user = "root"): { endpoints: readonly string[]; options: EtcdOptions } {
    const endpoints = member === undefined ? this.#endpoints : [this.#endpoints[member] ?? ""];
    return { endpoints, options: { user, password: PASSWORD, tls: this.#tls } };
  }

  connect(member?: number, user?: string): Etcd {
    const { endpoints, options } = this.access(member, user);
    return new Etcd(endpoints, options);
  }

  /** Asks one member, as root. */
  #ask<Q, R>(member: number, method: MethodDescriptor<Q, R>, request: Init<Q>): Promise<R> {
    const deadlineMs = Date.now() + CALL_MS_MAX;
    return (this.#roots[member] as Etcd).client.call(method, request, { deadlineMs });
  }

  /** Tries again until there is a result: members that have no faults any more have to recover. */
  async #recovered<T>(what: string, look: () => Promise<T | undefined>): Promise<T> {
    let cause: unknown;
    for (const endMs = performance.now() + RECOVERY_MS_MAX; performance.now() < endMs;) {
      await this.#checkProcesses();
      try {
        const found = await look();
        if (found !== undefined) return found;
      } catch (error) {
        if (error instanceof Violation) throw error;
        cause = error;
      }
      await delay(LOOK_PAUSE_MS);
    }
    throw new Violation(`no ${what} within ${RECOVERY_MS_MAX} ms: ${cause}`, { cause });
  }

  /** Those of ours, beginning with this one; only they can rejoin. */
  whoMayLoseDisk(first: number): number[] {
    const all = this.hosts.map((_, at) => (first + at) % this.hosts.length);
    return all.filter((at) => isOurs(this.cluster.member(at).command));
  }

  /** For a stopped member. Its clock skips the time for which it would wait after an earlier rejoin. */
  loseDisk(at: number): void {
    this.hosts[at]?.loseDisk();
    this.hosts[at]?.advanceClock(REJOIN_PAUSE_MS);
  }

  /** The position of the leader, in the opinion of whoever knows the newest one. */
  leader(): Promise<number> {
    return this.#recovered("leader", async () => {
      const all = await Promise.allSettled(
        this.hosts.map((_, at) => this.#ask(at, MaintenanceService.status, {})),
      );
      const answers = all.map((each) => (each.status === "fulfilled" ? each.value : undefined));
      const newest = Math.max(...answers.map((answer) => answer?.raftTerm ?? 0));
      const at = answers.findIndex(
        (answer) => answer?.raftTerm === newest && answer.leader === answer.header?.memberId,
      );
      return at < 0 ? undefined : at;
    });
  }

  async lead(target: number): Promise<void> {
    await this.#recovered("other leader", async () => {
      const status = await this.#ask(target, MaintenanceService.status, {});
      const targetID = status.header?.memberId ?? 0n;
      const leader = await this.leader();
      if (leader === target) return true;
      await this.#ask(leader, MaintenanceService.moveLeader, { targetID });
      return undefined;
    });
  }

  /** Adds or removes a learner that never starts, through this member. */
  async setLearner(at: number, isWanted: boolean): Promise<void> {
    await this.#recovered("change of the members", async () => {
      const { members } = await this.#ask(at, ClusterService.memberList, { linearizable: true });
      const learner = members.find(({ peerURLs }) => peerURLs.includes(LEARNER_URL));
      if (isWanted === (learner !== undefined)) return true;
      if (learner !== undefined) await this.#ask(at, ClusterService.memberRemove, learner);
      else
        await this.#ask(at, ClusterService.memberAdd, { peerURLs: [LEARNER_URL], isLearner: true });
      return undefined;
    });
  }

  /** Waits until these members have everything that was answered so far. */
  async inSync(positions: readonly number[]): Promise<void> {
    for (const at of positions) {
      await this.#recovered(`answer of ${this.hosts[at]?.name}`, () =>
        this.#ask(at, KVService.range, NOTHING),
      );
    }
  }

  /** All members have to come back, with the same state. */
  async checkAll(): Promise<void> {
    const all = this.hosts.map((_, at) => at);
    await this.#checkProcesses();
    await this.inSync(all);
    await this.#recovered("equal hashes", async () => {
      const { header } = await this.#ask(0, KVService.range, NOTHING);
      await this.inSync(all);
      const request = { revision: header?.revision ?? 0 };
      const hashes = await Promise.all(
        all.map((at) => this.#ask(at, MaintenanceService.hashKV, request)),
      );
      // A hash covers what was not compacted yet.
      if (new Set(hashes.map(({ compactRevision }) => compactRevision)).size > 1) return undefined;
      if (new Set(hashes.map(({ hash }) => hash)).size === 1) return true;
      const each = hashes.map(({ hash }, at) => `${this.hosts[at]?.name} ${hash}`);
      throw new Violation(`other states at revision ${request.revision}: ${each.join(", ")}`);
    });
    await this.#checkProcesses();
  }

  /** Forgets what was before the revision, if the leader has time. */
  async compact(revision: number): Promise<void> {
    if (revision <= this.#compacted) return;
    const leader = await this.leader();
    try {
      await this.#ask(leader, KVService.compact, { revision });
      this.#compacted = revision;
    } catch {
      // The next round asks for more.
    }
  }

  /** No process may end by itself. Who had no room or no memory has to come back. */
  async #checkProcesses(): Promise<void> {
    const look = async ({ name, process }: ClusterMember, at: number): Promise<void> => {
      if (process?.hasExited !== true) return;
      const { code, signal } = await process.exited();
      const end = `${signal ?? code}\n${process.log.slice(-LOG_CHARACTERS)}`;
      if (!EXCUSES.test(end)) throw new Violation(`${name} ended by itself: ${end}`);
      await this.cluster.run(at);
    };
    // Together, as one alone may have no majority.
    await Promise.all(this.cluster.members.map(look));
  }

  /** From now on, members show a certificate of the other authority; ours also trust only that one. */
  async renewCertificates(): Promise<void> {
    const [old, next] = this.#authorities;
    this.#authorities.reverse();
    this.#files.trust(old, next);
    await delay(NOTICE_MS);
    this.#files.show(await next.issue("member", LONG));
    await delay(NOTICE_MS);
    // Genuine etcd reads its authorities at the start only.
    if (!this.#isMixed) this.#files.trust(next);
  }

  async close(): Promise<void> {
    for (const etcd of this.#roots) etcd.close();
    await this.cluster.dispose();
  }
}

/**
 * The harness would turn the default of `etcdx server` off beside etcd. Under the name `etcd`, a member
 * without its data refuses to start, and an operator then adds the flag.
 */
function rejoins(command: ServerCommand | undefined, host: Host | undefined): boolean {
  return isOurs(command) && (command?.words.includes("server") || host?.hasLostDisk) === true;
}

/** Members of genuine etcd have no `--rejoin`. */
function isOurs(command: ServerCommand | undefined): boolean {
  return command?.name === "etcdx";
}
