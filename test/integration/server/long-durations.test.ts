// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
// Node's timers turn delays over 24.8 days into a millisecond, with a warning.

import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService, type WatchResponse, WatchService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOther } from "../commands/run-ctl.ts";

const LONG = "1000h";
const ctl = join(import.meta.dirname, "../../../bin/etcdctl");
const command = etcdxCommand();

test.runIf(orLeftOut(command !== undefined, "our server is not built"))(
  "durations of many days are what they say",
  async () => {
    if (command === undefined) return;
    const server = await ServerProcess.start(command, {
      args: [
        `--grpc-keepalive-interval=${LONG}`,
        `--grpc-keepalive-timeout=${LONG}`,
        // A tenth of this, the jitter, exceeds 2^32 ms.
        "--watch-progress-notify-interval=12000h",
      ],
    });
    const client = new GrpcClient(server.endpoint);
    try {
      const watch = client.bidi(WatchService.watch);
      const seen: WatchResponse[] = [];
      const key = Buffer.from("k");
      watch.on("error", () => {});
      const told = new Promise<void>((resolve) => {
        watch.on("data", (response: WatchResponse) => {
          seen.push(response);
          if (response.events.length > 0) resolve();
        });
      });
      watch.write({ createRequest: { key, progressNotify: true } });
      await expect.poll(() => seen).not.toEqual([]);
      const how = [`--keepalive-time=${LONG}`, `--keepalive-timeout=${LONG}`];
      const flags = [`--endpoints=${server.endpoint}`, `--command-timeout=${LONG}`, ...how];
      const outcome = await runOther([process.execPath, ctl], [...flags, "put", "k", "v"]);
      expect(outcome).toEqual({ code: 0, stdout: "OK\n", stderr: "" });
      await told;
      expect(seen.map(({ created, events }) => [created, events.length])).toEqual([
        [true, 0],
        [false, 1],
      ]);
      watch.cancel();
      await client.unary(KVService.range, { key });
      expect(server.log).not.toContain("TimeoutOverflowWarning");
    } finally {
      client.close();
      await server.dispose();
    }
  },
);

test("members and commands work with timeouts and intervals of many days", async () => {
  const directory = tempDir();
  const durations = [
    "raft-read-timeout",
    "raft-write-timeout",
    "backup-interval",
    "archive-interval",
    "backend-batch-interval",
    "auto-compaction-retention",
    "corrupt-check-time",
    "compact-hash-check-time",
    "scrub-interval",
    "downgrade-check-time",
  ];
  const cluster = await TestCluster.start([command, command], directory, {
    args: [
      ...durations.map((name) => `--${name}=8760h`),
      "--archive",
      `--backup-dir=${directory}/backups`,
    ],
  });
  onTestFinished(() => cluster.dispose());
  const flags = [
    `--endpoints=${cluster.endpoints[0]}`,
    `--command-timeout=${LONG}`,
    `--dial-timeout=${LONG}`,
  ];
  for (const words of [
    ["put", "/k", "v"],
    ["ls", "/"],
  ]) {
    const { code, stderr } = await runOther(
      [process.execPath, join(ctl, "../etcdx"), "ctl"],
      [...flags, ...words],
    );
    expect(stderr).not.toContain("TimeoutOverflowWarning");
    expect(code, stderr).toBe(0);
  }
  for (const { log } of cluster.processes) expect(log).not.toContain("TimeoutOverflowWarning");
});
