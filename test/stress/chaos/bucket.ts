// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Etcd } from "../../../src/library/client.ts";
import { type BucketFault, S3Server } from "../../support/harness/s3-server.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { Violation } from "./violation.ts";

export const BUCKET_URL = "s3://bucket/etcd";
/** Without it, a member does not serve an empty or old store beside later backups. */
export const DESPITE_BACKUPS = "--bootstrap-despite-backups";
const FAILURES: readonly BucketFault[] = ["throttle", "deny", "lose response"];
const CATCH_UP_MS_MAX = 90_000;
const OTHER_WRITES_MAX = 200;
const POLL_MS = 100;
const CACHE_MS = 10_000;

/** The bucket to which all members upload. */
export class Bucket {
  readonly server: S3Server;
  readonly #directory: string;
  #hangs = 0;
  #failures = 0;

  private constructor(server: S3Server, directory: string) {
    this.server = server;
    this.#directory = directory;
  }

  /** Processes that are started from now on use it. */
  static async open(directory: string): Promise<Bucket> {
    const server = await S3Server.start(join(directory, "s3"), "bucket", CACHE_MS);
    Object.assign(process.env, server.environment);
    return new Bucket(server, directory);
  }

  async hang(forMs: number): Promise<void> {
    this.#hangs++;
    await this.#during(forMs);
    this.#hangs--;
    await this.#during(0);
  }

  async fail(forMs: number): Promise<void> {
    this.#failures++;
    await this.#during(forMs);
    this.#failures--;
    await this.#during(0);
  }

  /** Another cluster writes the same revisions to the same prefix. */
  async share(forMs: number): Promise<void> {
    const args = [
      ...uploadFlags(join(this.#directory, "other-backups")),
      "--backup-keep=1",
      DESPITE_BACKUPS,
    ];
    const other = await ServerProcess.start(etcdxCommand(), { args, parentDir: this.#directory });
    const etcd = new Etcd(other.endpoint, { timeoutMs: CATCH_UP_MS_MAX });
    try {
      const endMs = performance.now() + forMs;
      for (let count = 0; count < OTHER_WRITES_MAX && performance.now() < endMs; count++)
        await etcd.put("other cluster", "");
      await delay(Math.max(endMs - performance.now(), 0));
    } finally {
      etcd.close();
      await other.dispose();
    }
  }

  /** Waits until a segment of this timeline has the revision. */
  async caughtUp(timeline: string, revision: number): Promise<void> {
    const endMs = performance.now() + CATCH_UP_MS_MAX;
    const has = (key: string): boolean =>
      key.includes(`-${timeline}-`) && Number(/-(\d+)-\w+\.seg$/.exec(key)?.[1]) >= revision;
    while (!this.server.keys(BUCKET_URL).some(has)) {
      if (performance.now() > endMs) throw new Violation(`the bucket lacks revision ${revision}`);
      await delay(POLL_MS);
    }
  }

  async #during(forMs: number): Promise<void> {
    const { server } = this;
    server.heal();
    if (this.#hangs > 0) server.fault = () => "hang";
    else if (this.#failures > 0)
      server.fault = () => FAILURES[server.requests.length % FAILURES.length];
    await delay(forMs);
  }
}

/** For a single member with a directory of its own. */
export function uploadFlags(backupDirectory: string): string[] {
  return [
    `--backup-dir=${backupDirectory}`,
    `--backup-to=${BUCKET_URL}`,
    "--archive",
    "--archive-interval=200ms",
  ];
}
