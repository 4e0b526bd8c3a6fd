// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// `--redirect-clients` behind nginx's gRPC proxy, with its default settings. nginx takes a reset stream
// for a failed server, and opens a connection for each attempt of a call.

import { execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { KVService, LeaseService, WatchService } from "../../../src/api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../src/api/rpc-errors.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { listensOn } from "../../support/harness/port-owner.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const hasNginx = spawnSync("nginx", ["-v"]).status === 0;
const GO = { "client-api-version": "3.7" };

/** Returns the proxy's endpoint. */
async function startNginx(cluster: TestCluster): Promise<string> {
  const [folder, port] = [tempDir(), await freePort()];
  const modules = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  const config = `daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
    http {
      access_log off; ${modules.map((name) => `${name}_temp_path temp;`).join(" ")}
      upstream members { ${cluster.endpoints.map((each) => `server ${each};`).join(" ")} }
      server { listen 127.0.0.1:${port} http2; location / { grpc_pass grpc://members; } }
    }`;
  writeFileSync(join(folder, "nginx.conf"), config);
  const nginx = spawn("nginx", ["-e", "stderr", "-p", folder, "-c", "nginx.conf"], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  const closed = once(nginx, "close");
  onTestFinished(async () => {
    nginx.kill("SIGKILL");
    await closed;
  });
  await cluster.until("nginx", async () => listensOn(nginx.pid ?? 0, port) || undefined);
  return `127.0.0.1:${port}`;
}

test.runIf(orLeftOut(hasNginx, "nginx is missing")).each([0, 1])(
  "behind nginx, streams and calls outlast the loss of the quorum, with %i client threads",
  async (threads) => {
    const cluster = await TestCluster.start(Array(3).fill(etcdxCommand()), tempDir(), {
      args: ["--redirect-clients", "--election-timeout=1000", `--client-threads=${threads}`],
      isGated: true,
    });
    onTestFinished(() => cluster.dispose());
    const endpoint = await startNginx(cluster);
    const go = new GrpcClient(endpoint, undefined, { "grpc.primary_user_agent": "grpc-go/1.83.2" });
    onTestFinished(() => go.close());
    const etcdctl = (...words: string[]) =>
      promisify(execFile)(join(import.meta.dirname, "../bin/etcdctl"), [
        `--endpoints=${endpoint}`,
        "--command-timeout=1m",
        ...words,
      ]);
    const key = Buffer.from("k");
    const watch = async () => {
      const stream = go.bidi(WatchService.watch, { metadata: GO, deadlineMs: 120_000 });
      stream.write({ createRequest: { key } });
      const responses = stream[Symbol.asyncIterator]();
      await responses.next();
      return responses;
    };
    const watches = await Promise.all(cluster.members.map(watch));

    await cluster.cutOff(0);
    await cluster.cutOff(1);
    for (const member of cluster.processes) await member.logged("neither a leader nor a quorum");
    watches.push(...(await Promise.all(cluster.members.map(watch))));
    // The Go client gets etcd's error, and does not use up its attempts.
    await expect(etcdctl("put", "other", "v")).rejects.toThrow(
      "Error: etcdserver: request timed out",
    );
    for (const _ of cluster.members) {
      const renewals = go.bidi(LeaseService.leaseKeepAlive, {
        metadata: { ...GO, hasleader: "true" },
      });
      await expect(renewals[Symbol.asyncIterator]().next()).rejects.toThrow(
        rpcErrors.noLeader.message,
      );
    }

    for (const member of cluster.processes) member.clearLog();
    cluster.rejoin();
    for (const member of cluster.processes) await member.logged("no longer redirects");
    await etcdctl("put", "k", "v");
    for (const responses of watches) expect((await responses.next()).value.events).toHaveLength(1);
    expect((await go.unary(KVService.range, { key })).kvs[0]?.version).toBe(1);
  },
);
