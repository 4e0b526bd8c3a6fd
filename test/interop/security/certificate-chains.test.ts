// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// Compares our verdicts with those of Go's `x509.Verify` on the chains that `go/chains` generates.

import { execFileSync } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { connect, createSecureContext, TLSSocket } from "node:tls";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { silentLogger } from "../../../src/base/contracts/logger.ts";
import { startTls } from "../../../src/client/dial-secured.ts";
import { parseEndpoint } from "../../../src/client/endpoint.ts";
import { ChainVerifier } from "../../../src/platform/tls/chain-verifier.ts";
import { secureOptions } from "../../../src/platform/tls/secure-options.ts";
import { readIdentity } from "../../../src/server/tls/identity-files.ts";
import { type RenewedIdentity, TlsPort } from "../../../src/server/tls/index.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { tlsConfigOf } from "../../support/harness/tls-config.ts";

const SEED = process.env["CHAINS_SEED"] ?? "1";
const CHAINS = 2000;
/** A handshake costs several times as much as a verdict. */
const HANDSHAKES = 300;
/** The name that Go has verified. */
const HOST = "a.etcd.test";

/** Certificates and keys are DER in base64. */
interface Chain {
  readonly number: number;
  readonly traits: readonly string[];
  readonly presented: readonly string[];
  readonly trusted: readonly string[];
  readonly key: string;
  readonly revocations: string | null;
  readonly isRevoked: boolean;
  /** Go's errors for a client, for a server, and for a server named `HOST`; empty if accepted. */
  readonly client: string;
  readonly server: string;
  readonly host: string;
}

function generate(...flags: string[]): Chain[] {
  const program = join(import.meta.dirname, "../bin/go-chains");
  const options = { encoding: "utf8", maxBuffer: 256 * 1024 * 1024 } as const;
  const lines = execFileSync(program, [`-seed=${SEED}`, `-count=${CHAINS}`, ...flags], options);
  return lines
    .trim()
    .split("\n")
    .map((line, number) => ({ number, ...JSON.parse(line) }));
}

let chains: Chain[];

beforeAll(() => {
  chains = generate();
});

const certificatesOf = (list: readonly string[]): X509Certificate[] =>
  list.map((der) => new X509Certificate(Buffer.from(der, "base64")));
const pemOf = (list: readonly string[]): Buffer => Buffer.from(certificatesOf(list).join(""));
const labelOf = ({ number, traits }: Chain): string => `chain ${number} (${traits.join(", ")})`;

/** The row in docs/dev/minor-differences.md for chains that only Go accepts. */
const isListed = (chain: Chain): boolean => chain.traits.includes("explicit policy");

/** Presents the chain as it is, however weak. */
function contextOf({ presented, key }: Chain) {
  const der = { key: Buffer.from(key, "base64"), format: "der", type: "pkcs8" } as const;
  return createSecureContext({
    cert: pemOf(presented),
    key: createPrivateKey(der).export({ format: "pem", type: "pkcs8" }),
    ca: [],
    ciphers: "DEFAULT:@SECLEVEL=0",
  });
}

async function listen(onSocket: (socket: Socket) => void) {
  const listener = createServer({ noDelay: true }, onSocket).listen(0, "127.0.0.1");
  onTestFinished(() => void listener.close());
  await once(listener, "listening");
  return { host: "127.0.0.1", port: (listener.address() as AddressInfo).port };
}

async function isGreeted(socket: TLSSocket): Promise<boolean> {
  const chunks = await socket
    .setNoDelay()
    .toArray()
    .catch(() => []);
  return chunks.join("") === "hello";
}

test("the verifier accepts exactly the chains that Go accepts", () => {
  const differences = chains.flatMap((chain) => {
    const [presented, trusted] = [certificatesOf(chain.presented), certificatesOf(chain.trusted)];
    return (["client", "server"] as const).flatMap((side) => {
      const problem = new ChainVerifier(side, () => trusted).problem(presented);
      if ((problem === undefined) === (chain[side] === "")) return [];
      if (problem !== undefined && isListed(chain)) return [];
      return [`${labelOf(chain)} of a ${side}: ours "${problem}", Go's "${chain[side]}"`];
    });
  });
  expect(differences).toEqual([]);
  const accepted = chains.filter(({ client }) => client === "").length;
  expect(Math.min(accepted, CHAINS - accepted)).toBeGreaterThan(CHAINS / 4);
});

test("a field that a CA has signed with a wrong byte passes only if Go accepts it", () => {
  let [accepted, malformed] = [0, 0];
  const wronglyAccepted = generate("-damaged=100").filter((chain) => {
    if (/malformed|invalid|cannot parse/.test(chain.client)) malformed++;
    let problem: string | undefined;
    try {
      const verifier = new ChainVerifier("client", () => certificatesOf(chain.trusted));
      problem = verifier.problem(certificatesOf(chain.presented));
    } catch {
      // OpenSSL cannot read the certificate, which ends the handshake.
      return false;
    }
    if (problem === undefined) accepted++;
    return problem === undefined && chain.client !== "";
  });
  expect(wronglyAccepted.map((chain) => `${labelOf(chain)}: ${chain.client}`)).toEqual([]);
  expect(Math.min(accepted, malformed)).toBeGreaterThan(CHAINS / 20);
});

/** Whether a verdict after a handshake is Go's, or an acceptance by OpenSSL. */
function isExplained(chain: Chain, isOurs: boolean, isGos: boolean, isOpenSsls: boolean): boolean {
  if (!isOurs) return !isOpenSsls && (!isGos || isListed(chain));
  return isGos || isOpenSsls;
}

test("a port accepts the clients that Go or OpenSSL accepts, unless they are revoked", async () => {
  const own = await (await TestAuthority.create("own", tempDir())).issue("server");
  let port: TlsPort;
  const address = await listen((socket) => port.accept(socket));
  const differences: string[] = [];
  let beyondOpenSsl = 0;
  for (const chain of chains.slice(0, HANDSHAKES)) {
    const crlFile = chain.revocations === null ? "" : "crl";
    const tls = tlsConfigOf(own, "ca", { crlFile, skipsAddressCheck: true });
    const files = new Map([
      ["ca", pemOf(chain.trusted)],
      ["crl", Buffer.from(chain.revocations ?? "", "base64")],
    ]);
    const current = readIdentity(tls, (path) => files.get(path) ?? readFileSync(path));
    let isOpenSsls = false;
    port = new TlsPort({
      name: "client",
      tls,
      identity: { current } as RenewedIdentity,
      takesPlainText: false,
      accepted: (socket) => {
        isOpenSsls = (socket as TLSSocket).authorized;
        socket.end("hello");
      },
      logger: silentLogger,
    });
    const secureContext = contextOf(chain);
    const isOurs = await isGreeted(
      connect({ ...address, secureContext, rejectUnauthorized: false }),
    );
    if (isOurs && !isOpenSsls) beyondOpenSsl++;
    const isGos = chain.client === "";
    const isRight = chain.isRevoked ? !isOurs : isExplained(chain, isOurs, isGos, isOpenSsls);
    if (!isRight) differences.push(`${labelOf(chain)}: ours ${isOurs}, Go's "${chain.client}"`);
  }
  expect(differences).toEqual([]);
  expect(beyondOpenSsl).toBeGreaterThan(HANDSHAKES / 10);
});

test("a client accepts the servers that Go or OpenSSL accepts", async () => {
  let secureContext: ReturnType<typeof contextOf>;
  const address = await listen((plain) => {
    const socket = new TLSSocket(plain, { isServer: true, secureContext });
    socket.on("error", () => {}).on("secure", () => socket.resume().end("hello"));
  });
  const endpoint = parseEndpoint(`https://${HOST}:${address.port}`);
  const differences: string[] = [];
  for (const chain of chains.slice(-HANDSHAKES)) {
    secureContext = contextOf(chain);
    const tls = { authorities: pemOf(chain.trusted) };
    const isOurs = await isGreeted(startTls(endpoint, tls, address));
    const isGos = chain.host === "";
    if (isOurs && isGos) continue;
    const plainOptions = { ...secureOptions(tls), ...address, servername: HOST };
    if (isExplained(chain, isOurs, isGos, await isGreeted(connect(plainOptions)))) continue;
    differences.push(`${labelOf(chain)}: ours ${isOurs}, Go's "${chain.host}"`);
  }
  expect(differences).toEqual([]);
});
