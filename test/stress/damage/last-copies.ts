// SPDX-License-Identifier: Apache-2.0
//
// Cases in which peers cannot simply repair the corrupt member. Each starts from a copy of the same data
// directories, and ends with the manual's last resort, `util recover --salvage`.

import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { errorText } from "../../../src/base/error-text.ts";
import { sha1 } from "../../../src/base/sha1.ts";
import { futureVoterId } from "../../../src/core/membership/index.ts";
import { REJOINS_PER_DAY_MAX } from "../../../src/core/startup/index.ts";
import { dataPaths, recordRejoin } from "../../../src/member/index.ts";
import type { RecoverRequest } from "../../../src/offline/repair/recover.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { Acknowledged, currentPairs } from "./acknowledged.ts";
import { BACKGROUND_READERS } from "./cases.ts";
import {
  damageFile,
  damageKinds,
  laterLeaves,
  newestSnapshot,
  overwrite,
  rowsOn,
  usedPages,
} from "./files.ts";
import { type Program, SupervisedMember } from "./supervised-member.ts";

const FLAGS = [
  "--rejoin",
  "--heartbeat-interval=200",
  "--election-timeout=1000",
  "--scrub-interval=2s",
  "--snapshot-count=20",
  "--snapshot-catchup-entries=10",
  ...BACKGROUND_READERS,
];
const ETCDX = join(import.meta.dirname, "../../../bin/etcdx");
const UNREAD = "an overwritten value";

export const layouts = ["a single member", "two corrupt members", "one corrupt, one down"] as const;
export type Layout = (typeof layouts)[number];

export class LastCopies {
  readonly #cluster: TestCluster;
  readonly #program: Program;
  readonly #directory: string;
  #template = new Acknowledged();

  private constructor(cluster: TestCluster, program: Program, directory: string) {
    this.#cluster = cluster;
    this.#program = program;
    this.#directory = directory;
  }

  /** Writes the data that all cases start from: with compactions, and without the first WAL file. */
  static async start(program: Program, directory: string, size: number): Promise<LastCopies> {
    const commands = Array.from({ length: size }, () => program.command);
    const cluster = await TestCluster.start(commands, directory, { args: FLAGS });
    const made = new LastCopies(cluster, program, directory);
    const random = new SeededRandom(size);
    const walFiles = (at: number): string[] => {
      const { wal } = dataPaths(cluster.member(at).dataDir, undefined);
      return readdirSync(wal).flatMap((name) => (name.endsWith(".wal") ? join(wal, name) : []));
    };
    // A transaction that fails fills only the WAL.
    const compare = [{ key: Buffer.from("absent"), version: 1 }];
    const success = [{ requestPut: { key: Buffer.from("absent"), value: Buffer.alloc(1 << 20) } }];
    const small = [{ requestPut: { key: Buffer.from("absent") } }];
    await cluster.until(
      "second WAL file",
      async () => {
        await cluster.ask(0, (client) => client.unary(KVService.txn, { compare, success }));
        return commands.every((_, at) => walFiles(at).length > 1) || undefined;
      },
      600_000,
    );
    await made.#template.write(cluster, 0, random, 60);
    await made.#template.compact(cluster, 0);
    await made.#template.write(cluster, 0, random, 30);
    // Both names end with an index of 16 hex digits. A WAL file is purged only after a later snapshot.
    const indexIn = (path = ""): string => basename(path).slice(17, 33);
    const mayPurge = (at: number): boolean =>
      indexIn(newestSnapshot(cluster.member(at).dataDir)) > indexIn(walFiles(at).sort()[1]);
    await cluster.until("snapshots", async () => {
      await cluster.ask(0, (client) => client.unary(KVService.txn, { compare, success: small }));
      return commands.every((_, at) => mayPurge(at)) || undefined;
    });
    await cluster.sameHash();
    await made.#stopAll(made.#supervised());
    for (const [at, { dataDir }] of cluster.members.entries()) {
      // This is what the member does within 30 s with --max-wals=1.
      rmSync(walFiles(at).sort()[0] as string);
      await copy(dataDir, `${dataDir}.template`);
    }
    return made;
  }

  #supervised(): SupervisedMember[] {
    return this.#cluster.members.map(
      (_, at) => new SupervisedMember(this.#cluster, at, this.#program),
    );
  }

  async #stopAll(members: readonly SupervisedMember[]): Promise<void> {
    await Promise.all(members.map((member) => member.stop("SIGTERM")));
  }

  /** Returns what happened, in words. Throws if a write is lost unreported, or the quorum needlessly. */
  async run(layout: Layout, random: SeededRandom): Promise<string> {
    const cluster = this.#cluster;
    const members = this.#supervised();
    const writes = this.#template.clone();
    const done: string[] = [];
    try {
      for (const { dataDir } of cluster.members) await copy(`${dataDir}.template`, dataDir);
      await Promise.all(members.map((member) => member.start(0)));
      await writes.write(cluster, 0, random, 3);
      if (random.chance(50)) await writes.compact(cluster, 0);
      const isUnread = random.chance(25);
      if (isUnread)
        for (const value of [UNREAD.padEnd(3000), "new"])
          await writes.put(cluster, 0, "unread", value);
      if (layout === "one corrupt, one down") await members[2]?.stop("SIGTERM");
      await writes.write(cluster, 0, random, 2 + random.intBelow(25));
      const victims = layout === "two corrupt members" ? [0, 1] : [0];
      let intact: Buffer = Buffer.alloc(0);
      if (isUnread) await this.#surviveUnread(members, victims, writes, random);
      else intact = await this.#corrupt(members, victims, random, done);
      await this.#stopAll(members);
      const report = await this.#recover();
      if (report === undefined) {
        writes.requireSurvivors([], intact);
        return "no current value is left, and the command says so";
      }
      done.push(report);
      await members[0]?.start(0);
      const found = await cluster.until("recovered member", () => currentPairs(cluster, 0));
      const result = writes.compare(found, report);
      writes.requireSurvivors(found, intact);
      return `${isUnread ? "unread corruption, quorum kept" : "corruption"}; ${result}`;
    } catch (cause) {
      const logs = members.map(({ log }) => log.slice(-3000)).join("---\n");
      throw new Error(`${errorText(cause)}\n${done.join("\n")}\n${logs}`, { cause });
    } finally {
      await this.#stopAll(members);
    }
  }

  /** Corrupts an overwritten value; the cluster has to serve while the scrubbers find it, and afterwards. */
  async #surviveUnread(
    members: readonly SupervisedMember[],
    victims: readonly number[],
    writes: Acknowledged,
    random: SeededRandom,
  ): Promise<void> {
    const cluster = this.#cluster;
    // Two corrupt members could not send the third a snapshot (ADR 54).
    if (victims.length > 1) await cluster.sameHash();
    // One bit, or many.
    const length = random.pick([1, 512]);
    const logged = (at: number, text: RegExp) =>
      cluster.until(`${text} at member ${at}`, async () => members[at]?.log.match(text)?.[0]);
    // Two members that stop together cannot rejoin. So the second has its finding first, and must wait.
    for (const at of victims.toReversed()) {
      const paths = dataPaths(cluster.member(at).dataDir, undefined);
      const { storeFile } = paths;
      await cluster.until(
        "committed value",
        async () => readFileSync(storeFile).includes(UNREAD) || undefined,
      );
      // A page has its checksum once the member has been stopped.
      await members[at]?.stop("SIGTERM");
      overwrite(storeFile, UNREAD, length);
      if (at > 0) useUpRejoins(paths);
      await members[at]?.start(0);
      if (at > 0) await logged(at, /the store stays corrupt.*it rejoins when/);
    }
    if (members.length === 1 && length === 1) {
      await logged(0, /corrected a flipped bit/);
      await writes.write(cluster, 0, random, 11);
      return writes.compact(cluster, 0);
    }
    await logged(0, /found corruption in the store/);
    const restart = async (): Promise<void> => {
      for (const member of victims.length > 1 ? members : [])
        if (member.isDown) await member.start(0);
    };
    const settled = victims.length > 1 ? /moved the old data aside/ : /the store stays corrupt/;
    await cluster.until(`${settled}`, async () => {
      await restart();
      return members[0]?.log.match(settled)?.[0];
    });
    const through = victims.length > 1 ? 2 : 0;
    await writes.write(cluster, through, random, 2, restart);
    writes.compare(await cluster.until("read", () => currentPairs(cluster, through)), "");
  }

  /** Leaves the members stopped. Returns the rows on the leaves of their stores that are still intact. */
  async #corrupt(
    members: readonly SupervisedMember[],
    victims: readonly number[],
    random: SeededRandom,
    done: string[],
  ): Promise<Buffer> {
    const crashed = victims.filter(() => random.chance(50)).map((at) => this.#cluster.member(at));
    // The files of a paused process are those that a crash would leave.
    for (const { process, dataDir } of crashed) {
      await process?.pause();
      await copy(dataDir, `${dataDir}.crashed`);
      process?.resume();
    }
    await this.#stopAll(members);
    for (const { dataDir } of crashed) await copy(`${dataDir}.crashed`, dataDir);
    const hasLostWal = random.chance(15);
    const intact: Buffer[] = [];
    for (const at of victims) {
      const { dataDir } = this.#cluster.member(at);
      const before = usedPages(dataDir);
      done.push(damageFile(dataDir, "store", random.pick(damageKinds), random));
      if (hasLostWal) done.push(damageFile(dataDir, "WAL", random.pick(damageKinds), random));
      const after = readFileSync(dataPaths(dataDir, undefined).storeFile);
      for (const start of laterLeaves(dataDir)) before.delete(start);
      for (const [start, page] of before)
        if (page.equals(after.subarray(start, start + page.length))) intact.push(rowsOn(page));
    }
    return Buffer.concat(intact);
  }

  /** Makes the first member's directory that of a new cluster; returns the command's output, unless it refuses. */
  async #recover(): Promise<string | undefined> {
    const { dataDir, name, peerUrl } = this.#cluster.member(0);
    const made = join(this.#directory, "recovered");
    const directories = this.#cluster.members
      .flatMap((member) => [member.dataDir, join(member.dataDir, "member/previous")])
      .filter((path) => existsSync(path));
    const recover = this.#program.recover ?? recoverByCommand;
    const request = { dataDir: made, name, peerUrls: peerUrl };
    const stdout = await recover(directories, request).catch((error: Error) => {
      if (!error.message.includes("none of the directories can be recovered")) throw error;
    });
    if (stdout === undefined) return undefined;
    rmSync(dataDir, { recursive: true });
    renameSync(made, dataDir);
    return stdout;
  }

  dispose(): Promise<void> {
    return this.#cluster.dispose();
  }
}

/** Records as many rejoins as a member may have in a day. */
function useUpRejoins(paths: ReturnType<typeof dataPaths>): void {
  const unixSeconds = Math.floor(Date.now() / 1000);
  for (let ago = 1; ago <= REJOINS_PER_DAY_MAX; ago++)
    recordRejoin(new NodeDisk(), paths, futureVoterId([], unixSeconds - ago, sha1));
}

async function recoverByCommand(
  directories: readonly string[],
  { dataDir, name, peerUrls }: RecoverRequest,
): Promise<string> {
  const flags = [
    `--data-dir=${dataDir}`,
    `--name=${name}`,
    `--initial-advertise-peer-urls=${peerUrls}`,
  ];
  const words = [ETCDX, "util", "recover", "--salvage", ...directories, ...flags];
  return (await promisify(execFile)(process.execPath, words)).stdout;
}

async function copy(from: string, to: string): Promise<void> {
  rmSync(to, { recursive: true, force: true });
  // Most of a WAL file is a hole, or zeros.
  await promisify(execFile)("cp", ["-a", "--sparse=always", from, to]);
  rmSync(join(to, "member/lock"), { recursive: true, force: true });
}
