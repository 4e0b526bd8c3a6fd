// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import type { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { metricIn, metricsText, readMetric } from "../../support/harness/metrics.ts";
import { etcdxCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { RecordedCluster } from "../backup/recorded-cluster.ts";
import { ObservedCluster, POLL, RELEASES } from "../observer/observed-cluster.ts";
import { RealStates } from "./real-states.ts";

/** The voters keep this many entries, so that a short absence can need a Raft snapshot. */
export const LOG_ENTRIES = 200;
const VOTER_AT = 2;
const PROBE_PAUSE_MS = 200;
/** A busy machine can pause a member too. A probe that takes this long counts as a fault. */
const SLOW_PROBE_MS = 500;

const VOTERS = RELEASES.map(({ name, words }): ServerCommand => {
  const catchup = `--${name === "etcd 3.5" ? "experimental-" : ""}snapshot-catchup-entries`;
  return {
    name,
    words: [...words, `${catchup}=${LOG_ENTRIES}`, `--snapshot-count=${LOG_ENTRIES}`],
  };
});

/** What writes the archive of a cluster of etcd: an observer, the third voter, or `etcdx backup` as a client. */
export class Archiver {
  readonly cluster: TestCluster;
  readonly endpoint: string;
  readonly backups: string;
  /** The periods in which the member or its cluster did not respond promptly, as Unix times. */
  readonly faults: [from: number, to: number][] = [];
  /** Only for a client, whose entries are not etcd's own. */
  readonly states: RealStates | undefined;
  /** The process, unless it is a voter. */
  readonly #observer: ObservedCluster | RecordedCluster | undefined;

  private constructor(observed: ObservedCluster | RecordedCluster, voterBackups?: string) {
    this.cluster = observed.cluster;
    this.states = observed instanceof RecordedCluster ? new RealStates(this.cluster) : undefined;
    this.#observer = voterBackups === undefined ? observed : undefined;
    this.endpoint = this.#observer?.endpoint ?? this.cluster.endpoints[VOTER_AT] ?? "";
    this.backups = voterBackups ?? observed.backups;
  }

  /** @param release the position of the voters' etcd in `RELEASES` */
  static async create(role: "observer" | "voter" | "client", release: number): Promise<Archiver> {
    const etcd = VOTERS[release] ?? expect.unreachable();
    if (role === "client") {
      const recorded = await RecordedCluster.create([etcd], { hasDefaultTimeouts: true });
      await recorded.put("first", "1");
      await recorded.start();
      return new Archiver(recorded);
    }
    const backups = role === "voter" ? tempDir() : undefined;
    const flags = [`--backup-dir=${backups}`, "--archive", "--archive-interval=1s"];
    const observed = await ObservedCluster.create(backups ? [etcd, etcd, etcdxCommand()] : [etcd], {
      argsOf: (at) => (at === VOTER_AT ? flags : []),
    });
    const archiver = new Archiver(observed, backups);
    await (backups ? observed.cluster.lead(0) : observed.start());
    await expect.poll(() => archiver.metric("etcdx_last_backup_seconds"), POLL).toBeGreaterThan(0);
    return archiver;
  }

  /** The flags with which `doctor` reports on the archive. */
  get doctorFlags(): string[] {
    if (this.states === undefined) return [`--endpoints=${this.endpoint}`];
    return [`--endpoints=${this.cluster.endpoints}`, `--from=${this.backups}`];
  }

  metric(name: string): Promise<number> {
    return readMetric(this.endpoint, name);
  }

  /** Records faults until the returned function is called. */
  probe(): () => Promise<void> {
    const [own, voter] = [
      new GrpcClient(this.endpoint),
      new GrpcClient(this.cluster.endpoints[0] ?? ""),
    ];
    let isRunning = true;
    const run = async (): Promise<void> => {
      for (let [sinceMs, revision] = [Date.now(), 0]; isRunning; await delay(PROBE_PAUSE_MS)) {
        const [reached, read] = await Promise.all([
          this.states
            ? this.metric("etcdx_backup_revision")
            : own.unary(MaintenanceService.status, {}).then(({ header }) => header?.revision),
          voter.unary(KVService.range, { key: Uint8Array.of(0) }),
        ]).catch(() => []);
        const isSlow = Date.now() - sinceMs > PROBE_PAUSE_MS + SLOW_PROBE_MS;
        if (isSlow || (reached ?? -1) < revision) this.faults.push([sinceMs, Date.now()]);
        [sinceMs, revision] = [Date.now(), read?.header?.revision ?? revision];
      }
      for (const client of [own, voter]) client.close();
    };
    const done = run();
    const stop = (): Promise<void> => {
      isRunning = false;
      return done;
    };
    onTestFinished(() => void stop());
    return stop;
  }

  /** Does the work while the member is stopped, killed or paused. */
  async without(signal: "SIGTERM" | "SIGKILL" | "SIGSTOP", work: () => Promise<void>) {
    const [{ cluster }, observer] = [this, this.#observer];
    const voter = observer ? undefined : cluster.member(VOTER_AT).process;
    // A kill loses the times of the entries that are not archived yet.
    const fromMs = Date.now() - 1000 * (await this.metric("etcdx_archive_lag_seconds"));
    if (signal === "SIGSTOP") await (observer ? observer.signal(signal) : voter?.pause());
    else await (observer ? observer.stop(signal) : cluster.kill(VOTER_AT, signal));
    await work();
    if (signal === "SIGSTOP") observer ? observer.signal("SIGCONT") : voter?.resume();
    else await (observer ? observer.start() : cluster.run(VOTER_AT));
    await this.#caughtUp();
    this.faults.push([fromMs, Date.now()]);
  }

  /** Replaces etcd with its next release, if there is one. */
  async upgrade(): Promise<void> {
    const { cluster } = this;
    const next = VOTERS[VOTERS.indexOf(cluster.member(0).command) + 1];
    if (next === undefined) return;
    const fromMs = Date.now();
    for (const [at, member] of cluster.members.slice(0, VOTER_AT).entries()) {
      await cluster.kill(at, "SIGTERM");
      member.command = next;
      await cluster.run(at);
    }
    const version = `${/\d\.\d/.exec(next.name)}.0`;
    for (const at of cluster.members.keys())
      await expect.poll(() => cluster.versions(at), POLL).toMatchObject({ storage: version });
    await cluster.lead(0);
    // A client that was disconnected by the restart is late for a moment longer.
    if (this.states) await this.restorable();
    this.faults.push([fromMs, Date.now()]);
  }

  async #caughtUp(): Promise<void> {
    const { header } = await this.cluster.status(0);
    const name = this.states ? "etcdx_backup_revision" : "etcd_debugging_mvcc_current_revision";
    await expect.poll(() => this.metric(name), POLL).toBe(header?.revision);
  }

  /** Waits until the metrics say that the directory has every write so far. */
  async restorable(): Promise<void> {
    if (this.#observer) return this.#observer.restorable();
    await this.#caughtUp();
    const isLacking = async (): Promise<boolean> => {
      const text = await metricsText(this.endpoint);
      return ["lag_seconds", "unprotected"].some(
        (name) => metricIn(text, `etcdx_archive_${name}`) > 0,
      );
    };
    await expect.poll(isLacking, POLL).toBe(false);
  }
}
