// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { spawn } from "node:child_process";
import { expect, onTestFinished, test } from "vitest";
import { Etcd, LeaseService } from "../../../src/library/client.ts";
import { startEtcd } from "../../../src/library/embed.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { ProxyProcess } from "../../support/harness/proxy-process.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ownProgram } from "../../support/harness/service-process.ts";
import { TcpRelay } from "../../support/harness/tcp-relay.ts";
import { isThorough } from "../../support/harness/thorough.ts";

const TTL = 15;

/** Starts etcdctl; returns a function that gives its output so far. */
function etcdctl(...words: readonly string[]): () => string {
  const [program = "", ...rest] = [...ownProgram("etcdctl"), "--dial-timeout=30s", ...words];
  const child = spawn(program, rest, { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  let output = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output += text;
  });
  return () => output;
}

function clientOf(endpoint: string): Etcd {
  const etcd = new Etcd(endpoint, { timeoutMs: 30_000 });
  onTestFinished(() => etcd.close());
  return etcd;
}

test.runIf(orLeftOut(isThorough, "it waits for a lease"))(
  "watch, lock, make-mirror and the gRPC proxy leave a black-holed connection",
  async () => {
    const server = await startEtcd();
    onTestFinished(() => server.stop());
    const [url = ""] = server.clientUrls;
    const direct = clientOf(url);
    using relay = await TcpRelay.open(url);
    const from = `--endpoints=${relay.endpoint}`;
    const first = await direct.put("k", "1");
    const proxy = await ProxyProcess.start(etcdxCommand(), relay.endpoint, []);
    onTestFinished(() => proxy.close());
    const proxied = clientOf(proxy.endpoint)
      .watch("k", { after: first - 1 })
      [Symbol.asyncIterator]();
    const watched = etcdctl(from, "watch", "k", `--rev=${first}`);
    etcdctl(from, "make-mirror", "--prefix=k", "--dest-prefix=copy", new URL(url).host);
    const locked = etcdctl(from, "lock", `--ttl=${TTL}`, "job");
    const mirrored = async () => (await direct.get("copy"))?.text;
    expect((await proxied.next()).value?.text).toBe("1");
    await expect.poll(watched).toBe("PUT\nk\n1\n");
    await expect.poll(mirrored).toBe("1");
    await expect.poll(locked).toMatch(/^job\//);

    // The open connections stay silent; new ones work.
    relay.blackHole();
    relay.heal();
    const { ID } = await direct.client.call(LeaseService.leaseGrant, { TTL });
    const after = await direct.put("timer", "", { lease: ID });
    await direct.put("k", "2");
    expect((await proxied.next()).value?.text).toBe("2");
    await expect.poll(watched).toBe("PUT\nk\n1\nPUT\nk\n2\n");
    await expect.poll(mirrored).toBe("2");
    // Once the lease that nobody renews is gone, a whole TTL has passed.
    for await (const _ of direct.watch("timer", { after })) break;
    expect(await direct.count({ prefix: "job/" })).toBe(1);
  },
);
