// SPDX-License-Identifier: Apache-2.0
// @module-tag clients

import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { Client, Etcd } from "../../../src/library/client.ts";
import { startEtcd } from "../../../src/library/embed.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { transports } from "../../support/harness/transports.ts";
import { FakeServer } from "../commands/fake-server.ts";
import { mutualTls } from "./mutual-tls.ts";
import { runNode, userProject } from "./user-program.ts";

describe.each(transports)("on $transport", ({ transport }) => {
  test("a Unix socket is an endpoint", async () => {
    const url = `unix://${join(tempDir(), "clients")}`;
    await using _ = await startEtcd({ flags: [`--listen-client-urls=${url}`] });
    await using etcd = new Etcd(url, { transport });
    expect(await etcd.put("k", "v")).toBe(2);
  });

  test("a host name is resolved", async () => {
    await using server = await startEtcd();
    await using etcd = new Etcd(server.clientUrls.join().replace("127.0.0.1", "localhost"), {
      transport,
    });
    expect(await etcd.put("k", "v")).toBe(2);
  });

  test("TLS failures have the same texts", async () => {
    const { flags, tls } = await mutualTls("app");
    await using server = await startEtcd({ flags });
    const problem = async (files: object): Promise<string> => {
      using client = new Client({ endpoints: server.clientUrls, transport, tls: files });
      return await client
        .call(KVService.range, { key: "k" }, { failsFast: true })
        .then(() => "", String);
    };
    expect(await problem(tls)).toBe("");
    expect(await problem({})).toContain("x509: certificate signed by unknown authority");
    expect(await problem({ authorities: tls.authorities })).toMatch(
      /error reading server preface: /,
    );
  });

  test("HTTPS_PROXY is used", async () => {
    await using server = await startEtcd();
    const asked: unknown[] = [];
    const proxy = createServer().on("connect", ({ url }, socket) => {
      asked.push(url);
      const onward = connect(Number(new URL(server.clientUrls[0] ?? "").port), "127.0.0.1");
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      for (const each of [socket, onward]) each.on("error", () => {});
      socket.pipe(onward).pipe(socket);
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => {
      proxy.close();
      vi.unstubAllEnvs();
    });
    vi.stubEnv("HTTPS_PROXY", `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
    vi.stubEnv("NO_PROXY", "none.invalid");
    await using etcd = new Etcd("etcd.invalid:2379", { transport });
    await etcd.put("k", "v");
    expect(asked).toEqual(["etcd.invalid:2379"]);
  });
});

describe("grpc-js", () => {
  test("is the default, and takes channel options and interceptors", async () => {
    const server = await FakeServer.start();
    onTestFinished(() => server.stop());
    server.answer(KVService.put, {});
    const tag: grpc.Interceptor = (options, next) =>
      new grpc.InterceptingCall(next(options), {
        start: (metadata, listener, start) => {
          metadata.set("method", options.method_definition.path);
          start(metadata, listener);
        },
      });
    const channelOptions = { "grpc.primary_user_agent": "shop" };
    await using plain = new Etcd(server.endpoint);
    await using tagged = new Etcd(server.endpoint, {
      grpc: { channelOptions, interceptors: [tag] },
    });
    for (const etcd of [plain, tagged]) await etcd.put("k", "v");
    expect(server.take().map(({ metadata }) => metadata)).toMatchObject([
      { "user-agent": expect.stringMatching(/^etcdx grpc-node-js\//) },
      { "user-agent": expect.stringMatching(/^shop grpc-node-js\//), method: KVService.put.path },
    ]);
  });

  test("does not repeat a call that cannot start", async () => {
    const server = await FakeServer.start();
    onTestFinished(() => server.stop());
    let attempts = 0;
    const forbidden: grpc.Interceptor = (options, next) =>
      new grpc.InterceptingCall(next(options), {
        start: (metadata, listener, start) => {
          attempts++;
          metadata.set("connection", "keep-alive");
          start(metadata, listener);
        },
      });
    await using etcd = new Etcd(server.endpoint, { grpc: { interceptors: [forbidden] } });
    await expect(etcd.put("k", "v")).rejects.toThrow("headers are forbidden");
    await expect(etcd.get("k")).rejects.toThrow("headers are forbidden");
    expect(attempts).toBe(2);
  });

  test("takes channel and call credentials", async () => {
    const { flags, tls } = await mutualTls("app");
    await using server = await startEtcd({ flags });
    let calls = 0;
    const perCall = grpc.credentials.createFromMetadataGenerator((_, done) => {
      calls++;
      done(null, new grpc.Metadata());
    });
    const credentials = grpc.credentials
      .createSsl(tls.authorities, tls.key, tls.certificate)
      .compose(perCall);
    // grpc-js sends the host as the TLS server name, which must not be an address.
    const channelOptions = { "grpc.ssl_target_name_override": "localhost" };
    await using etcd = new Etcd(server, { grpc: { credentials, channelOptions } });
    await etcd.put("k", "v");
    expect(calls).toBeGreaterThan(0);
  });

  const tracing = `
    const { trace } = require("@opentelemetry/api");
    const { GrpcInstrumentation } = require("@opentelemetry/instrumentation-grpc");
    const { TracerProvider } = require("@opentelemetry/sdk-trace");
    const print = { onStart: (span) => console.log(span.name), onEnd() {} };
    trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [print] }));
    new GrpcInstrumentation();`;
  const program = `
    import { Etcd } from "etcdx/client";
    const etcd = new Etcd(process.argv[2], { timeoutMs: 30000 });
    const after = await etcd.put("k", "v") - 1;
    for await (const _ of etcd.watch("k", { after })) break;`;

  test("calls are traced by OpenTelemetry's instrumentation", async () => {
    await using server = await startEtcd();
    const project = userProject({ "tracing.cjs": tracing, "main.mjs": program });
    const run = await runNode(project, "-r", "./tracing.cjs", "main.mjs", server.clientUrls.join());
    expect(run.stdout).toBe("grpc.etcdserverpb.KV/Put\ngrpc.etcdserverpb.Watch/Watch\n");
  });
});
