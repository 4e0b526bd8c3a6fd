// SPDX-License-Identifier: Apache-2.0
// @module-tag clients

/**
 * Twelve wrong configurations of a client or its server, and the line of output that identifies
 * each.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { stripVTControlCharacters } from "node:util";
import * as grpc from "@grpc/grpc-js";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { AuthService, KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../src/api/rpc-errors.ts";
import type { Logger } from "../../../src/base/contracts/logger.ts";
import { RenewedIdentity, TlsPort } from "../../../src/server/tls/index.ts";
import { type CertificateFiles, TestAuthority } from "../../support/harness/certificates.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { tlsConfigOf } from "../../support/harness/tls-config.ts";
import { FakeServer } from "./fake-server.ts";
import { runForPerson } from "./persons-terminal.ts";

const servers: FakeServer[] = [];
const PATIENCE = "--command-timeout=5s";
/** Too long for a host name, so glibc rejects it without asking a name server. */
const NO_HOST = "x".repeat(64);

async function serve(credentials?: grpc.ServerCredentials): Promise<FakeServer> {
  const server = await FakeServer.start(credentials);
  servers.push(server);
  return server;
}

/** Returns the errors that a user at a terminal sees. */
async function told(endpoint: string, ...words: readonly string[]): Promise<string> {
  const outcome = await runForPerson(["--endpoints", endpoint, PATIENCE, ...words]);
  expect(outcome.code).not.toBe(0);
  return stripVTControlCharacters(outcome.stderr);
}

/** A port of our server that requires client certificates; accepted connections are closed. */
async function ownPort(ca: TestAuthority): Promise<{ endpoint: string; close: () => void }> {
  const tls = tlsConfigOf(await ca.issue("own"), ca.caFile);
  const logger: Logger = { enabled: () => false, log: () => {} };
  const port = new TlsPort({
    ...{ name: "client", tls, logger, identity: new RenewedIdentity(tls, logger) },
    ...{ takesPlainText: false, accepted: (socket) => void socket.destroy() },
  });
  const listener = createServer((socket) => port.accept(socket)).listen(0, "127.0.0.1");
  await once(listener, "listening");
  const { port: number } = listener.address() as AddressInfo;
  return { endpoint: `127.0.0.1:${number}`, close: () => void listener.close() };
}

describe("what is wrong is told", () => {
  let ca: TestAuthority;
  const secured = (files: CertificateFiles, wantsClients = false): Promise<FakeServer> => {
    const pair = {
      cert_chain: readFileSync(files.certFile),
      private_key: readFileSync(files.keyFile),
    };
    const authority = readFileSync(ca.caFile);
    return serve(grpc.ServerCredentials.createSsl(authority, [pair], wantsClients));
  };

  afterAll(() => {
    for (const server of servers) server.stop();
  });

  /** Starts a server that refuses every call with one of etcd's errors. */
  const refusing = async (name: keyof typeof rpcErrors): Promise<string> => {
    const server = await serve();
    const { code, message: details } = rpcErrors[name];
    server.answer(KVService.range, { code, details });
    server.answer(KVService.put, { code, details });
    server.answer(AuthService.authenticate, { code, details });
    return server.endpoint;
  };

  const cases: Readonly<Record<string, readonly [line: RegExp, run: () => Promise<string>]>> = {
    "wrong port": [
      /nothing is listening on 127/,
      async () => told(`127.0.0.1:${await freePort()}`, "get", "a"),
    ],
    "http for https": [
      /requires TLS: use an https/,
      async () => told((await secured(await ca.issue("plain"))).endpoint, "get", "a"),
    ],
    "unknown CA": [
      /an unknown CA/,
      async () =>
        told(`https://${(await secured(await ca.issue("strange"))).endpoint}`, "get", "a"),
    ],
    "expired certificate": [
      /has expired/,
      async () => {
        const { endpoint } = await secured(await ca.issue("old", { lifeMs: -1000 }));
        return told(endpoint, "get", "a", "--cacert", ca.caFile);
      },
    ],
    "wrong host": [
      /certificate is not valid for 127\.0\.0\.1/,
      async () => {
        const { endpoint } = await secured(await ca.issue("other", { hosts: ["example.org"] }));
        return told(endpoint, "get", "a", "--cacert", ca.caFile);
      },
    ],
    "no client certificate": [
      /--cert and --key/,
      async () => {
        const { endpoint } = await secured(await ca.issue("mutual"), true);
        return told(endpoint, "get", "a", "--cacert", ca.caFile);
      },
    ],
    "no user": [
      /authentication is enabled/,
      async () => told(await refusing("userEmpty"), "get", "a"),
    ],
    "wrong password": [
      /wrong user name or password/,
      async () => told(await refusing("authFailed"), "get", "a", "--user", "me:wrong"),
    ],
    "unknown host": [/cannot resolve/, () => told(`${NO_HOST}:2379`, "get", "a")],
    "no leader": [
      /has no leader/,
      async () => {
        const server = await serve();
        server.ignore(KVService.range);
        server.answer(MaintenanceService.status, { leader: 0n });
        return told(server.endpoint, "get", "a");
      },
    ],
    learner: [
      /is a learner/,
      async () => told(await refusing("notSupportedForLearner"), "get", "a"),
    ],
    "full store": [
      /has reached its quota/,
      async () => told(await refusing("noSpace"), "put", "a", "b"),
    ],
  };

  beforeEach(async () => {
    ca = await TestAuthority.create("ca", tempDir());
  });

  test("also where it is our own port that refuses", async () => {
    const { endpoint, close } = await ownPort(ca);
    const stranger = await (await TestAuthority.create("stranger", tempDir())).issue("mallory");
    const get = (scheme: string, ...words: readonly string[]): Promise<string> =>
      told(`${scheme}://${endpoint}`, "get", "a", "--cacert", ca.caFile, ...words);
    const own = ["--cert", stranger.certFile, "--key", stranger.keyFile];
    const found = await Promise.all([get("http"), get("https"), get("https", ...own)]);
    close();
    expect(found).toEqual([
      expect.stringContaining("requires TLS: use an https"),
      expect.stringContaining("--cert and --key"),
      expect.stringContaining("Error: the server does not accept the client certificate"),
    ]);
  });

  /** Calls a server that handles its connections with `serve`. */
  const toldBy = async (scheme: string, serve: (socket: Socket) => void): Promise<string> => {
    const server = createServer((socket) => serve(socket.on("error", () => {})));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as AddressInfo;
    const text = await told(`${scheme}://127.0.0.1:${port}`, "get", "a");
    server.close();
    return text;
  };

  test("https for http, also where the server only closes the connection", async () => {
    const text = await toldBy("https", (socket) => void socket.once("data", () => socket.end()));
    expect(text).toContain("does not use TLS");
  });

  test("a member that listens, but waits for the others", async () => {
    const text = await toldBy("http", () => {});
    expect(text).toContain("check that a quorum of the members is running");
  });

  test("in a line of its own for each", async () => {
    expect(Object.keys(cases)).toHaveLength(12);
    const found = await Promise.all(
      Object.entries(cases).map(async ([name, [, run]]) => {
        const text = await run();
        const fitting = Object.entries(cases).filter(([, [line]]) => line.test(text));
        return [name, fitting.map(([other]) => other)];
      }),
    );
    expect(found).toEqual(Object.keys(cases).map((name) => [name, [name]]));
  });
});
