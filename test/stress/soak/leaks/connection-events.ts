// SPDX-License-Identifier: Apache-2.0
//
// Events that each open connections. A repetition has a successful, an aborted and a failed attempt.

import assert from "node:assert/strict";
import { WatchService } from "../../../../src/api/gen/etcdserverpb.ts";
import { type Address, callAndDrop, httpGet, sendAndClose } from "./connections.ts";
import { type RouteName, startServers } from "./routes.ts";
import type { Repeater, Stage } from "./stage.ts";

const HEALTH_CHECK = "/grpc.health.v1.Health/Check";
const SERVING = Buffer.of(8, 1);
/** The first bytes of a ClientHello of 512 bytes. */
const PARTIAL_HELLO = Uint8Array.of(22, 3, 1, 2, 0, 1);

const abortGet = (address: Address, path: string) =>
  sendAndClose(address, `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);

async function dropWatch(address: Address, serial: number): Promise<void> {
  const { path, request, response } = WatchService.watch;
  const message = request.encode({ createRequest: { key: Buffer.from(`watched/${serial}`) } });
  assert(response.decode(await callAndDrop(address, path, message)).created);
}

/** Exactly one connection for each repetition, so that a planted leak has a known size. */
export async function connection(stage: Stage): Promise<Repeater> {
  const address = await startServers(stage, "grpc");
  return { once: (serial) => dropWatch(address, serial) };
}

export async function httpProbe(stage: Stage, route: RouteName): Promise<Repeater> {
  const address = await startServers(stage, route);
  const paths = route === "proxy" ? ["/health", "/proxy/health"] : ["/health", "/livez", "/readyz"];
  return {
    once: async (serial) => {
      await abortGet(address, paths[serial % paths.length] ?? "");
      for (const path of paths) assert.match(await httpGet(address, path), /^ok|"true"/);
      await httpGet(address, `/missing/${serial}`, 404);
    },
  };
}

export async function grpcProbe(stage: Stage): Promise<Repeater> {
  const address = await startServers(stage, "grpc");
  return {
    once: async (serial) => {
      await sendAndClose(address, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
      assert.deepEqual(await callAndDrop(address, HEALTH_CHECK, Buffer.of()), SERVING);
      await assert.rejects(
        callAndDrop(address, `${HEALTH_CHECK}${serial}`, Buffer.of()),
        /status 12/,
      );
    },
  };
}

export async function scrape(stage: Stage, route: RouteName): Promise<Repeater> {
  const address = await startServers(stage, route);
  const paths = route === "proxy" ? ["/metrics", "/proxy/metrics"] : ["/metrics"];
  return {
    once: async (serial) => {
      await abortGet(address, "/metrics");
      for (const path of paths) assert.match(await httpGet(address, path), /^# TYPE etcd_/m);
      await httpGet(address, `/metrics${serial}`, 404);
    },
  };
}

export async function tlsConnection(stage: Stage, route: RouteName): Promise<Repeater> {
  const { files, tls } = await stage.certify();
  await stage.start(1, route === "proxy" ? {} : { security: files });
  const flags = [
    `--cert-file=${files.certFile}`,
    `--key-file=${files.keyFile}`,
    `--trusted-ca-file=${files.caFile}`,
  ];
  const { port } = route === "proxy" ? await stage.startProxy(flags, tls) : stage.address();
  const withoutCertificate = { ca: tls.ca };
  const use = (address: Address, serial: number) =>
    route === "json" ? httpGet(address, "/health") : dropWatch(address, serial);
  return {
    once: async (serial) => {
      await sendAndClose({ port }, PARTIAL_HELLO);
      await assert.rejects(use({ port, tls: withoutCertificate }, serial));
      await use({ port, tls }, serial);
    },
  };
}
