// SPDX-License-Identifier: Apache-2.0
// Cases in which the last member's volume only just holds what is on its way. The WALs are elsewhere, so that
// nothing else takes that space, and they work while the volume hangs.

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import type { ServerProcess } from "../../support/harness/server-process.ts";
import { SmallDisk } from "../../support/harness/small-disk.ts";
import { alarmsOf, defragment, LONG, MIB, sizesOf } from "./calls.ts";
import { ALARM_MS, catchUp, type Outcome, QUIET_FLAGS, SNAPSHOT_FLAGS } from "./volume-run.ts";

const QUOTA_MIB = 200;
/** Such a value takes two pages, so the file is twice as large as the data. */
const VALUE = new Uint8Array(4200);
const TXN_PUTS = 64;
const TXN_FILE_MIB = 0.5;
/** Left beside a copy. That is enough for it, and too little for the disk guard. */
const SPARE_MIB = 45;
/** The guard looks four times a second, so it takes several copies to meet the moment when a file is freed. */
const COPIES = 6;
const WRITE_PAUSE_MS = 20;
const HANG = { freeMib: 90, writtenFileMib: 120, ms: 10_000 };

interface TightCase {
  readonly members: number;
  readonly fileMib: number;
  take(run: TightRun): Promise<Outcome>;
}

export const TIGHT_CASES: Readonly<Record<string, TightCase>> = {
  "hang-above-quota": { members: 1, fileMib: QUOTA_MIB + 20, take: (run) => run.hang() },
  "hang-below-quota": { members: 1, fileMib: QUOTA_MIB - 20, take: (run) => run.hang() },
  "tight-defrag": { members: 1, fileMib: 1.5 * QUOTA_MIB, take: (run) => run.copy("defrag") },
  "tight-snapshot": { members: 3, fileMib: 1.5 * QUOTA_MIB, take: (run) => run.copy("snapshot") },
};

export class TightRun {
  readonly #cluster: TestCluster;
  readonly #disk: SmallDisk;
  readonly #last: number;
  #keys = 0;

  private constructor(cluster: TestCluster, disk: SmallDisk) {
    this.#cluster = cluster;
    this.#disk = disk;
    this.#last = cluster.members.length - 1;
  }

  static async start(
    server: ServerCommand,
    given: TightCase,
    directory: string,
    cleanup: AsyncDisposableStack,
  ): Promise<TightRun> {
    const disk = await SmallDisk.mount(join(directory, "volume"));
    cleanup.defer(() => disk.unmount());
    const cluster = await TestCluster.start(Array(given.members).fill(server), directory, {
      args: [
        `--quota-backend-bytes=${QUOTA_MIB * MIB}`,
        ...QUIET_FLAGS,
        ...(given.members > 1 ? SNAPSHOT_FLAGS : []),
      ],
      argsOf: (at) => [`--wal-dir=${directory}/wal-${at}`],
      prepare: async (members) => {
        for (const member of members.slice(-1)) member.dataDir = join(disk.path, "data");
      },
    });
    cleanup.defer(() => cluster.dispose());
    await cluster.lead(0);
    const run = new TightRun(cluster, disk);
    await cluster.ask(0, (client) => run.#write(client, given.fileMib, 0));
    await run.#commit();
    return run;
  }

  /** Clients write more than the volume holds while its commit hangs. The alarm must stop them in time. */
  async hang(): Promise<Outcome> {
    const cluster = this.#cluster;
    await this.#disk.fill(HANG.freeMib * MIB);
    const hanging = this.#disk.standStill(HANG.ms);
    const rejection = await cluster
      .ask(0, (client) => this.#write(client, HANG.writtenFileMib, WRITE_PAUSE_MS))
      .catch(String);
    await hanging;
    try {
      await this.#commit();
      await cluster.kill(0);
      await cluster.run(0);
      await this.#commit();
    } catch (error) {
      console.error(String(error).split("\n")[0]);
      return "exit";
    }
    if (!rejection?.includes("space exceeded"))
      throw new Error(`the writes ended with ${rejection}`);
    return "ok";
  }

  /** A client writes while the store is copied again and again. No copy may raise the alarm. */
  async copy(kind: "defrag" | "snapshot"): Promise<Outcome> {
    const cluster = this.#cluster;
    let isDone = false;
    const writing = cluster.ask(0, async (client) => {
      for (; !isDone; await delay(WRITE_PAUSE_MS))
        await client.unary(KVService.put, { key: "k" }).catch(() => {});
    });
    try {
      for (let copy = 0; copy < COPIES; copy++) {
        const { pagesBytes } = await sizesOf(cluster.member(this.#last).process as ServerProcess);
        this.#disk.free();
        await this.#disk.fill(pagesBytes + SPARE_MIB * MIB);
        const hasFitted = await (kind === "defrag"
          ? cluster.ask(0, defragment)
          : this.#sendSnapshot());
        if (!hasFitted) return "no space";
        await delay(ALARM_MS);
        if ((await cluster.ask(0, alarmsOf)).length > 0) return "alarm";
      }
      return "ok";
    } finally {
      isDone = true;
      await writing;
    }
  }

  async #sendSnapshot(): Promise<boolean> {
    const cluster = this.#cluster;
    // A leader keeps its log for half a minute after a snapshot, but not across a restart.
    await cluster.kill(0, "SIGTERM");
    await cluster.run(0);
    await cluster.lead(0);
    return catchUp(cluster, this.#last);
  }

  async #write(client: GrpcClient, fileMib: number, pauseMs: number): Promise<undefined> {
    for (let mib = 0; mib < fileMib; mib += TXN_FILE_MIB, await delay(pauseMs)) {
      const success = Array.from({ length: TXN_PUTS }, () => ({
        requestPut: { key: `/app/${this.#keys++}`, value: VALUE },
      }));
      await client.unary(KVService.txn, { success }, LONG);
    }
  }

  /** A hash commits the store first. */
  async #commit(): Promise<void> {
    await this.#cluster.ask(this.#last, async (client) => {
      await client.unary(KVService.range, { key: "k" }, LONG);
      await client.unary(MaintenanceService.hash, {}, LONG);
    });
  }
}
