// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// The security options of the peer port, tested with and without a client certificate.

import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, createServer, type TLSSocket } from "node:tls";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type CertificateFiles, TestAuthority } from "../../support/harness/certificates.ts";
import { startMember } from "./started-member.ts";

const DAY_MS = 24 * 60 * 60 * 1000;
const directory = mkdtempSync(join(tmpdir(), "etcdx-peers-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

let authority: TestAuthority;
let own: CertificateFiles;
let alice: CertificateFiles;
let elsewhere: CertificateFiles;
beforeAll(async () => {
  authority = await TestAuthority.create("peers", directory);
  own = await authority.issue("server");
  alice = await authority.issue("alice", { hosts: ["alice.example", "127.0.0.1"] });
  elsewhere = await authority.issue("elsewhere", { hosts: ["192.0.2.1"] });
});

const secured = (): string[] => [
  "--listen-peer-urls=https://127.0.0.1:0",
  `--peer-cert-file=${own.certFile}`,
  `--peer-key-file=${own.keyFile}`,
];
const demanding = (): string[] => [...secured(), `--peer-trusted-ca-file=${authority.caFile}`];

/**
 * Requests the version from the peer port; returns the status, or undefined if the connection is
 * refused.
 */
async function ask(url: string, caller?: CertificateFiles): Promise<string | undefined> {
  const files = caller && {
    cert: readFileSync(caller.certFile),
    key: readFileSync(caller.keyFile),
  };
  const socket = connect({
    host: "127.0.0.1",
    port: Number(new URL(url).port),
    rejectUnauthorized: false,
    ...files,
  });
  socket.write("GET /version HTTP/1.0\r\n\r\n");
  return new Promise((resolve) => {
    let text = "";
    socket.on("data", (part) => (text += part)).on("error", () => resolve(undefined));
    socket.on("close", () => resolve(/^HTTP\/1\.1 (\d+)/.exec(text)?.[1]));
  });
}

/** Returns the certificate of the peer port. */
async function shownBy(url: string): Promise<ReturnType<TLSSocket["getPeerX509Certificate"]>> {
  const port = Number(new URL(url).port);
  const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false });
  await once(socket, "secureConnect");
  const certificate = socket.getPeerX509Certificate();
  socket.destroy();
  return certificate;
}

test("--peer-cert-file and --peer-key-file are what the port shows", async () => {
  const { peerUrl } = await startMember(...secured());
  expect((await shownBy(peerUrl))?.serialNumber).toBe(own.serialNumber.toUpperCase());
  expect(await ask(peerUrl)).toBe("200");
});

test("--peer-client-cert-auth and --peer-trusted-ca-file demand a certificate", async () => {
  const stranger = await (await TestAuthority.create("others", directory)).issue("stranger");
  const { peerUrl } = await startMember(...demanding());
  expect(await ask(peerUrl, alice)).toBe("200");
  expect(await ask(peerUrl, stranger)).toBeUndefined();
  const anyKnown = await startMember(...secured(), "--peer-client-cert-auth");
  expect(await ask(anyKnown.peerUrl)).toBeUndefined();
});

test.each([
  ["--peer-cert-allowed-cn", () => ["--peer-cert-allowed-cn=alice,bob"]],
  ["--peer-cert-allowed-hostname", () => ["--peer-cert-allowed-hostname=alice.example"]],
])("%s lets in whom it names", async (_, flags) => {
  const { peerUrl } = await startMember(...demanding(), ...flags());
  expect([await ask(peerUrl, alice), await ask(peerUrl, own)]).toEqual(["200", undefined]);
});

test("allowed-cn of the client port lets in whom it names", async () => {
  const { clientUrl } = await startMember(
    "--listen-client-urls=https://127.0.0.1:0",
    `--cert-file=${own.certFile}`,
    `--key-file=${own.keyFile}`,
    `--trusted-ca-file=${authority.caFile}`,
    "--client-cert-allowed-cn=alice",
  );
  expect([await ask(clientUrl, alice), await ask(clientUrl, own)]).toEqual(["200", undefined]);
});

test("--peer-crl-file keeps out whose certificate is revoked", async () => {
  const list = await authority.revoke([alice.serialNumber]);
  const { peerUrl } = await startMember(...demanding(), `--peer-crl-file=${list}`);
  expect([await ask(peerUrl, alice), await ask(peerUrl, own)]).toEqual([undefined, "200"]);
});

test("--peer-skip-client-san-verification lets in a certificate for another address", async () => {
  const strict = await startMember(...demanding());
  expect(await ask(strict.peerUrl, elsewhere)).toBeUndefined();
  const lax = await startMember(...demanding(), "--peer-skip-client-san-verification");
  expect(await ask(lax.peerUrl, elsewhere)).toBe("200");
});

test("--peer-auto-tls and --self-signed-cert-validity make a certificate for so many years", async () => {
  const { peerUrl } = await startMember(
    "--listen-peer-urls=https://127.0.0.1:0",
    "--peer-auto-tls",
    "--self-signed-cert-validity=3",
  );
  const ends = Date.parse((await shownBy(peerUrl))?.validTo ?? "");
  expect(Math.round((ends - Date.now()) / (365 * DAY_MS))).toBe(3);
});

test("--peer-client-cert-file and --peer-client-key-file are shown to other members", async () => {
  const caller = Promise.withResolvers<string>();
  const other = createServer(
    {
      cert: readFileSync(own.certFile),
      key: readFileSync(own.keyFile),
      requestCert: true,
      rejectUnauthorized: false,
    },
    (socket) => {
      caller.resolve(socket.getPeerX509Certificate()?.subject ?? "nobody");
      socket.destroy();
    },
  );
  other.listen(0, "127.0.0.1");
  await once(other, "listening");
  onTestFinished(() => void other.close());
  const otherUrl = `https://127.0.0.1:${(other.address() as AddressInfo).port}`;
  // A joining member asks the others for their identity; without an answer it gives up.
  const starting = startMember(
    ...demanding(),
    "--name=m1",
    `--peer-client-cert-file=${alice.certFile}`,
    `--peer-client-key-file=${alice.keyFile}`,
    "--initial-cluster-state=existing",
    "--rejoin=false",
    `--initial-cluster=m1=http://localhost:2380,other=${otherUrl}`,
  );
  await expect(starting).rejects.toThrow();
  expect(await caller.promise).toBe("CN=alice");
});
