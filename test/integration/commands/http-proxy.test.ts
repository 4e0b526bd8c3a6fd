// SPDX-License-Identifier: Apache-2.0
// @module-tag clients

/** The client behind an HTTP proxy, compared with etcd's if that is built. */
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { FakeServer } from "./fake-server.ts";
import { type Outcome, runOther } from "./run-ctl.ts";

const ours = [process.execPath, join(import.meta.dirname, "../../../bin/etcdctl")];
const etcdctl = join(import.meta.dirname, "../../interop/bin/etcdctl");
const programs = [["ours", ours] as const, ["etcd's", [etcdctl]] as const].filter(
  ([, [file = ""]]) => existsSync(file),
);
/** A name that only the proxy can resolve. */
const ENDPOINT = "etcd.test:2379";
const AUTHORIZATION = `Basic ${Buffer.from("me:p@ss").toString("base64")}`;

/** Connects every tunnel to one local server, for clients with the password. */
class TunnelProxy {
  readonly asked: (string | undefined)[] = [];
  readonly #server = createServer();

  static async start(endpoint: string): Promise<TunnelProxy> {
    const proxy = new TunnelProxy();
    const [host = "", port] = endpoint.split(":");
    proxy.#server.on("connect", (request, client) => {
      proxy.asked.push(request.url);
      client.on("error", () => {});
      if (request.headers["proxy-authorization"] !== AUTHORIZATION) {
        client.end("HTTP/1.1 407 Proxy Authentication Required\r\ncontent-length: 0\r\n\r\n");
        return;
      }
      const target = connect(Number(port), host);
      target.on("error", () => client.destroy());
      client.write("HTTP/1.1 200 OK\r\n\r\n");
      client.pipe(target).pipe(client);
    });
    proxy.#server.listen(0, "127.0.0.1");
    await once(proxy.#server, "listening");
    return proxy;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  stop(): void {
    this.#server.close();
  }
}

let server: FakeServer;
let proxy: TunnelProxy;

beforeAll(async () => {
  server = await FakeServer.start();
  server.answer(KVService.put, {});
  server.answer(LeaseService.leaseKeepAlive, { ID: 1n, TTL: 5 });
  proxy = await TunnelProxy.start(server.endpoint);
});

afterAll(() => {
  server.stop();
  proxy.stop();
});

describe.each(programs)("%s", (_, program) => {
  const run = (url: string, ...words: readonly string[]): Promise<Outcome> =>
    runOther(program, words, { environment: { https_proxy: url } });

  test("reaches a server through it, with calls and streams", async () => {
    const url = `http://me:p%40ss@${proxy.address}`;
    const put = await run(url, "put", "a", "b", "--endpoints", ENDPOINT);
    expect(put).toEqual({ code: 0, stdout: "OK\n", stderr: "" });
    const words = ["lease", "keep-alive", "--once", "1", "--endpoints", `http://${ENDPOINT}`];
    expect(await run(url, ...words)).toMatchObject({ code: 0, stderr: "" });
    expect(new Set(proxy.asked.splice(0))).toEqual(new Set([ENDPOINT]));
  });

  test("secures the whole way by TLS", async () => {
    const authority = await TestAuthority.create("ca", tempDir());
    const { certFile, keyFile } = await authority.issue("member", { hosts: ["etcd.test"] });
    const pair = { cert_chain: readFileSync(certFile), private_key: readFileSync(keyFile) };
    const secured = await FakeServer.start(grpc.ServerCredentials.createSsl(null, [pair]));
    secured.answer(KVService.put, {});
    const other = await TunnelProxy.start(secured.endpoint);
    const words = ["--endpoints", `https://${ENDPOINT}`, "--cacert", authority.caFile];
    const outcome = await run(`me:p%40ss@${other.address}`, "put", "a", "b", ...words);
    secured.stop();
    other.stop();
    expect(outcome).toEqual({ code: 0, stdout: "OK\n", stderr: "" });
  });

  test("says what the proxy has against it", async () => {
    const words = ["put", "a", "b", "--endpoints", ENDPOINT, "--command-timeout", "3s"];
    const refused = await run(proxy.address, ...words);
    expect(refused.code).toBe(1);
    expect(refused.stderr).toMatch(
      /Error while dialing: failed to do connect handshake, .*407 Proxy Authentication Required/,
    );
    proxy.asked.splice(0);
    const { stderr } = await run("127.0.0.1:1", ...words);
    expect(stderr).toContain("Error while dialing: dial tcp 127.0.0.1:1: connect: connection ref");
  });
});
