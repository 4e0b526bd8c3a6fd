// SPDX-License-Identifier: Apache-2.0
//
// Events of `etcdx backup`. Its checks of each second run during all of them.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { KVService, LeaseService } from "../../../../src/api/gen/etcdserverpb.ts";
import { freePort } from "../../../support/harness/free-port.ts";
import { metricIn } from "../../../support/harness/metrics.ts";
import { TcpRelay } from "../../../support/harness/tcp-relay.ts";
import { httpGet } from "./connections.ts";
import type { Repeater, Stage } from "./stage.ts";

/** Starts a member and the command, of which only the command is measured. */
async function startRecorder(stage: Stage, ...flags: readonly string[]) {
  const cluster = await stage.start(1);
  const relay = stage.cleanup.use(await TcpRelay.open(...cluster.endpoints));
  const port = await freePort();
  const [program = "", ...words] = stage.command.words.with(-1, "backup");
  const own = [
    `--endpoints=${relay.endpoint}`,
    `--data-dir=${join(stage.directory, "recorder")}`,
    `--listen-metrics-urls=http://127.0.0.1:${port}`,
    "--archive-interval=1s",
  ];
  const child = spawn(program, [...words, ...own, ...flags], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  const closed = once(child, "close");
  stage.cleanup.defer(async () => void (child.kill("SIGKILL") && (await closed)));
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text) => {
    log += text;
  });
  const logged = async (text: string, cause: () => unknown): Promise<void> => {
    log = "";
    await cause();
    await stage.until(`"${text}" in the log`, () => log.includes(text));
  };
  await logged("made a backup", () => {});
  const metrics = () => httpGet({ port }, "/metrics");
  stage.onlySubject = { name: "backup", pid: child.pid ?? 0, metrics };
  const settle = async (): Promise<void> => {
    await stage.compact();
    const seconds = Date.now() / 1000;
    const restorable = async () => metricIn(await metrics(), "etcdx_backup_restorable_seconds");
    await stage.until("archive", async () => (await restorable()) > seconds);
  };
  return { relay, logged, settle };
}

/** A put with a lease that the command has to look up, and the delete by its revoke. */
export async function revision(stage: Stage): Promise<Repeater> {
  const { settle } = await startRecorder(stage);
  const client = stage.client();
  return {
    once: async () => {
      const { ID } = await client.unary(LeaseService.leaseGrant, { TTL: 60 });
      await client.unary(KVService.put, { key: Buffer.from(`${ID}`), lease: ID });
      await client.unary(LeaseService.leaseRevoke, { ID });
    },
    settle,
    // The TTL of each lease, up to `LEASES_MAX`.
    cachedObjects: 1,
  };
}

export async function renewal(stage: Stage): Promise<Repeater> {
  const { settle } = await startRecorder(stage);
  const [name, labels] = ["grpc_server_started_total", { grpc_method: "Watch" }];
  return {
    once: async () => stage.exceeded(name, await stage.metric(name, 0, labels), 0, labels),
    settle,
  };
}

export async function reconnect(stage: Stage): Promise<Repeater> {
  const { relay, logged, settle } = await startRecorder(stage);
  return { once: () => logged("recording the cluster's writes", () => relay.reset()), settle };
}

/** Includes the thread of the download, and the deletion of old backups and segments. */
export async function snapshot(stage: Stage): Promise<Repeater> {
  const { logged } = await startRecorder(stage, "--backup-interval=5s", "--backup-keep=2");
  // A sample must end before the next thread starts, so it follows a backup without a further wait.
  const once = () => logged("made a backup", () => stage.compact());
  // The child process caches the WAL's entry of each backup and segment, up to 50,000 (`OwnLog`).
  return { once, cachedObjects: 2 };
}
