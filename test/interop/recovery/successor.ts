// SPDX-License-Identifier: Apache-2.0
//
// A cluster that has replaced the archived one, and lacks its later writes. It often has the same cluster ID
// and revisions. `--deleted` must bring back the keys of any target, and no other undo may write,
// unless the successor has all of the archive from the target up to a gap, and so continues that part.

import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { READABLE, restore } from "../../stress/chaos/restores.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { etcdxCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import type { Archiver } from "./archiver.ts";
import { type History, KEYS, keysOf, PREFIX } from "./history.ts";
import { type Target, type Targets, textOf } from "./targets.ts";

export const LOSSES = [
  "wipe",
  "rolled-back disk",
  "restore",
  "bumped restore",
  "restore into etcdx",
] as const;
const FAST = ["--heartbeat-interval=10", "--election-timeout=100", "--unsafe-no-fsync"];

/** A member's disk at an earlier time. */
export interface DiskCopy {
  readonly dataDir: string;
  readonly command: ServerCommand;
  readonly revision: number;
}

export async function copyDisk({ cluster }: Archiver, { revision }: History): Promise<DiskCopy> {
  const [{ process, dataDir, command }, copy] = [cluster.member(0), join(tempDir(), "copy")];
  await process?.pause();
  cpSync(dataDir, copy, { recursive: true });
  process?.resume();
  return { dataDir: copy, command, revision };
}

export interface Succession {
  readonly archiver: Archiver;
  readonly history: History;
  readonly targets: Targets;
  readonly random: SeededRandom;
  readonly disk: DiskCopy;
  /** A revision that the archive has. */
  readonly restorable: number;
  /** The last revision of the replaced cluster, which has been stopped. */
  readonly last: number;
}

export class Successor {
  readonly #given: Succession;
  readonly #server: ServerProcess;
  readonly #client: GrpcClient;
  /** The last revision that it shares with the archived cluster. */
  readonly #shared: number;
  #timeline: string[] = [];
  #values = 0;

  private constructor(given: Succession, server: ServerProcess, shared: number) {
    this.#shared = shared;
    this.#given = given;
    this.#server = server;
    this.#client = new GrpcClient(server.endpoint);
    onTestFinished(() => this.stop());
  }

  /** Its clients write nothing, a little, or more than the archive has. */
  static async start(loss: (typeof LOSSES)[number], given: Succession): Promise<Successor> {
    const { random, last } = given;
    const { command, dataDir, args, revision } = await prepare(loss, given);
    const server = await ServerProcess.start(command, { dataDir, args: [...FAST, ...args] });
    const successor = new Successor(given, server, revision);
    const current = await successor.#write(random.pick([0, 5, last - revision + 10]), 0);
    if (current > 0 && random.chance(30))
      await successor.#client.unary(KVService.compact, { revision: current, physical: true });
    return successor;
  }

  async stop(): Promise<void> {
    this.#client.close();
    await this.#server.kill("SIGKILL");
  }

  async undo(target: Target, flags: readonly string[]): Promise<void> {
    const { history, targets } = this.#given;
    const before = await keysOf(this.#client);
    const { status, stdout, stderr } = await this.#run(target, flags);
    const after = await keysOf(this.#client);
    const about = `--to ${textOf(target)} ${flags}: ${stdout}${stderr}`;
    const isDeletedOnly = flags.includes("--deleted");
    if (status !== 0) {
      expect.soft(after, about).toEqual(before);
      // A successor that has all of the archive up to a gap continues it, so the usual doubt applies.
      const isGuess = flags.length === 0 && stderr.includes("several writes follow that time");
      // For the same reason, it may keep a key that has a later write, and say so.
      const [, from] = /hanges after revision (\d+)/.exec(stdout) ?? [];
      const isKept =
        flags.length === 0 &&
        stderr.includes("kept because of a later write") &&
        this.#reachesGap(Number(from));
      if (targets.isListed(target) && !isGuess && !isKept && !targets.isUncertain(target, stderr))
        expect.soft(!isDeletedOnly && stderr.includes("--deleted"), about).toBe(true);
      targets.counts.rejected++;
      return;
    }
    const revision = Number(/hanges after revision (\d+)/.exec(stdout)?.[1]);
    if (typeof target === "number") expect.soft(revision, about).toBe(target);
    const earlier = history.keysAt(revision);
    if (isDeletedOnly) expect.soft(after, about).toEqual({ ...earlier, ...before });
    else {
      const reachesGap = this.#reachesGap(revision);
      expect.soft([flags, reachesGap, after], about).toEqual([["--until=latest"], true, earlier]);
    }
    targets.counts.exact++;
    await this.#write(10, 80);
  }

  #reachesGap(from: number): boolean {
    for (let revision = from; revision <= this.#shared; revision++)
      if (!this.#given.targets.isListed(revision + 1)) return true;
    return false;
  }

  /** With another cluster ID, the first attempt fails and names the timeline. */
  async #run(target: Target, flags: readonly string[]): ReturnType<typeof runEtcdx> {
    const result = await runEtcdx([
      ...["ctl", "undo", "--prefix", PREFIX, `--to=${textOf(target)}`, ...flags, ...this.#timeline],
      ...[`--from=${this.#given.archiver.backups}`, `--endpoints=${this.#server.endpoint}`],
      ...["--yes", "--command-timeout=30s"],
    ]);
    const [, offered] = /but this is cluster.*?--timeline (\S+)/s.exec(result.stderr) ?? [];
    if (offered === undefined || this.#timeline.length > 0) return result;
    this.#timeline = [`--timeline=${offered}`];
    return this.#run(target, flags);
  }

  /** Returns the last revision; 0 without a write. */
  async #write(count: number, deletePercent: number): Promise<number> {
    const { random } = this.#given;
    let revision = 0;
    for (let left = count; left > 0; left--) {
      const key = Buffer.from(`${PREFIX}${random.intBelow(KEYS)}`);
      const { header } = await (random.chance(deletePercent)
        ? this.#client.unary(KVService.deleteRange, { key })
        : this.#client.unary(KVService.put, { key, value: Buffer.from(`w${this.#values++}`) }));
      revision = header?.revision ?? 0;
    }
    return revision;
  }
}

async function prepare(loss: (typeof LOSSES)[number], { archiver, disk, restorable }: Succession) {
  const { name, peerUrl, command } = archiver.cluster.member(0);
  const dataDir = join(tempDir(), "successor");
  if (loss === "rolled-back disk") {
    cpSync(disk.dataDir, dataDir, { recursive: true });
    return { ...disk, dataDir, args: ["--force-new-cluster"] };
  }
  if (loss === "wipe") {
    const peer = [
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${name}=${peerUrl}`,
    ];
    return { command, dataDir, args: [`--name=${name}`, ...peer], revision: 1 };
  }
  const flags = {
    restore: READABLE,
    "bumped restore": ["--format=go", "--mark-compacted"],
    "restore into etcdx": [],
  }[loss];
  const { isDone, stderr } = await restore(
    dataDir,
    `--from=${archiver.backups}`,
    `--to=${restorable}`,
    ...flags,
  );
  expect(isDone, stderr).toBe(true);
  return {
    command: flags.length === 0 ? etcdxCommand() : command,
    dataDir,
    args: [],
    revision: restorable,
  };
}
