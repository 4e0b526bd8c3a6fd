// SPDX-License-Identifier: Apache-2.0
// The real server with a malicious client, and a well-behaved one that must not be affected.

import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { RawClient } from "../../../src/server/h2/testing/raw-client.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";

export class HostileRig {
  readonly server: ServerProcess;
  readonly bystander: GrpcClient;
  #count = 0;

  constructor(server: ServerProcess) {
    this.server = server;
    this.bystander = new GrpcClient(server.endpoint);
  }

  /** Opens a connection that has sent its preface and these settings. */
  attacker(...settings: Buffer[]): RawClient {
    const client = RawClient.greet(this.server.ports.client, ...settings);
    onTestFinished(() => {
      client.socket.destroy();
    });
    return client;
  }

  /** Checks that the other client can still write and read. */
  async expectServed(): Promise<void> {
    const key = Buffer.from("bystander");
    const value = Buffer.from(String(++this.#count));
    await this.bystander.unary(KVService.put, { key, value });
    const { kvs } = await this.bystander.unary(KVService.range, { key });
    expect(Buffer.from(kvs[0]?.value ?? []).toString()).toBe(value.toString());
  }

  /** Reads a metric of the server. */
  metric(name: string): Promise<number> {
    return readMetric(this.server.url, name);
  }

  async close(): Promise<void> {
    this.bystander.close();
    await this.server.dispose();
  }
}

/** One server for the tests of a file; it must still serve after them. */
export function hostileServer(...args: string[]): { readonly rig: HostileRig } {
  let rig: HostileRig | undefined;
  beforeAll(async () => {
    const command = etcdxCommand();
    if (command === undefined) throw new Error("no server in this checkout");
    rig = new HostileRig(await ServerProcess.start(command, { args }));
  });
  afterAll(async () => {
    await rig?.expectServed();
    await rig?.close();
  });
  return {
    get rig() {
      if (rig === undefined) throw new Error("the server has not been started");
      return rig;
    },
  };
}
