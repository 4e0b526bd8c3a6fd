// SPDX-License-Identifier: Apache-2.0
// Node's timers turn delays over 24.8 days into a millisecond, with a warning.

import { join } from "node:path";
import { expect, test } from "vitest";
import { KVService, type WatchResponse, WatchService } from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { runOther } from "../golden/run-ctl.ts";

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
        `--watch-progress-notify-interval=${LONG}`,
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
