// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { once } from "node:events";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { Agent, createServer as createHttpsServer } from "node:https";
import { type AddressInfo, connect, createServer, type Server, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Duplex } from "node:stream";
import { type ConnectionOptions, connect as connectSecurely, TLSSocket } from "node:tls";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import {
  type CertificateFiles,
  TestAuthority,
} from "../../../test/support/harness/certificates.ts";
import { tlsConfigOf } from "../../../test/support/harness/tls-config.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { httpRequest } from "../../platform/http-request.ts";
import { secureOptions } from "../../platform/tls/secure-options.ts";
import type { TlsConfig } from "../config/index.ts";
import { handshakeProblem, isAmongHosts } from "./caller-check.ts";
import { outgoingTls } from "./outgoing.ts";
import { clientCertificateProblems, peerCertificateProblems } from "./own-certificates.ts";
import { REJECTION_NOTICE } from "./remote-alert.ts";
import { RenewedIdentity } from "./renewed-identity.ts";
import { certificateNameOf, TlsPort } from "./tls-port.ts";

const DAY_MS = 24 * 3_600_000;
const servers: Server[] = [];
const causes: unknown[] = [];
const addresses: unknown[] = [];
const logger: Logger = {
  enabled: () => true,
  log: (_level, _caller, _message, fields) => {
    causes.push(fields?.["error"]);
    addresses.push(fields?.["remote-addr"]);
  },
};
let directory: string;
let authority: TestAuthority;
let stranger: TestAuthority;
let server: CertificateFiles;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "etcdx-tls-"));
  authority = await TestAuthority.create("good", directory);
  stranger = await TestAuthority.create("stranger", directory);
  server = await authority.issue("server");
});

afterAll(() => {
  for (const each of servers) each.close();
  rmSync(directory, { recursive: true, force: true });
});

function configOf(changes: Partial<TlsConfig> = {}): TlsConfig {
  return tlsConfigOf(server, authority.caFile, changes);
}

/** The first poll may have begun before the change. */
async function reread(identity: RenewedIdentity): Promise<void> {
  await identity.poll();
  await identity.poll();
}

/** Opens a port that greets accepted clients with the name in their certificate. */
async function open(
  tls: TlsConfig,
  takesPlainText = false,
  identity = new RenewedIdentity(tls, logger),
  name: "client" | "peer" = "client",
): Promise<number> {
  const port = new TlsPort({
    name,
    tls,
    identity,
    takesPlainText,
    accepted: (socket) => void socket.end(`hello ${certificateNameOf(socket)}`),
    logger,
  });
  const listener = createServer({ allowHalfOpen: true }, (socket) => port.accept(socket));
  servers.push(listener);
  listener.listen(0, "127.0.0.1");
  await once(listener, "listening");
  return (listener.address() as AddressInfo).port;
}

/** The data that a client receives until the connection ends. */
async function greet(port: number, files?: CertificateFiles, ca = authority): Promise<string> {
  const own =
    files === undefined
      ? {}
      : { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
  const trusted = readFileSync(ca.caFile);
  const socket = connectSecurely({ port, host: "127.0.0.1", ca: trusted, ...own });
  let text = "";
  socket.on("data", (chunk) => {
    text += chunk;
  });
  socket.on("error", () => {});
  await once(socket, "close").catch(() => {});
  return text;
}

test("a good certificate passes, and its name is known", async () => {
  const client = await authority.issue("alice");
  expect(await greet(await open(configOf()), client)).toBe("hello alice");
});

test("an authority is found by its signature where names repeat, and only a trusted one", async () => {
  const [next, third] = await Promise.all(
    ["next", "third"].map(async (folder) => {
      const place = join(directory, folder);
      mkdirSync(place);
      return TestAuthority.create("good", place);
    }),
  );
  if (next === undefined || third === undefined) throw new Error("both were made");
  const caFile = join(directory, "both.pem");
  writeFileSync(caFile, `${readFileSync(authority.caFile)}\n${readFileSync(next.caFile)}`);
  const port = await open(configOf({ trustedCaFile: caFile }));
  const greetings = [authority, next, third].map(async (each) => [
    await greet(port, await each.issue("ann")),
    // Its name is that of its authority.
    await greet(port, await each.issue("good")),
    await greet(port, await each.issue("late", { lifeMs: -1000 })),
    await greet(port, await each.issue("server-only", { usages: ["1.3.6.1.5.5.7.3.1"] })),
  ]);
  const accepted = ["hello ann", "hello good", "", ""];
  expect(await Promise.all(greetings)).toEqual([accepted, accepted, ["", "", "", ""]]);
});

test("a certificate without addresses and hosts is good for any address", async () => {
  const client = await authority.issue("spiffe", { hosts: ["spiffe://cluster/etcd"] });
  expect(await greet(await open(configOf()), client)).toBe("hello spiffe");
});

test("an address belongs to hosts by any of its names, and wildcards stand for several parts", async () => {
  const resolver = {
    namesOf: async () => ["m", "a.b.peers.test"],
    addressesOf: async (host: string) => (host === "n.test" ? ["10.0.0.1"] : []),
  };
  const isAmong = (host: string): Promise<boolean> => isAmongHosts("10.0.0.1", [host], resolver);
  const good = ["*.peers.test", "*.b.peers.test", "m", "n.test"];
  expect(await Promise.all(good.map(isAmong))).toEqual([true, true, true, true]);
  const bad = ["*.a.b.peers.test", "peers.test", "*.test.", "*"];
  expect(await Promise.all(bad.map(isAmong))).toEqual([false, false, false, false]);
});

test("a name whose lookup never ends does not delay another name of the certificate", async () => {
  const never = (): Promise<string[]> => new Promise(() => {});
  const addressesOf = async (host: string) => (host === "live" ? ["10.0.0.1"] : never());
  expect(await isAmongHosts("10.0.0.1", ["dead", "live"], { namesOf: never, addressesOf })).toBe(
    true,
  );
});

/** Connects with the latest session ticket, if any; gives the greeting and whether it was resumed. */
function resumingClient(port: number, own: ConnectionOptions) {
  const options = { port, host: "127.0.0.1", ca: readFileSync(authority.caFile), ...own };
  let session: Buffer | undefined;
  return async (): Promise<readonly [string, boolean]> => {
    const socket = connectSecurely({ ...options, ...(session && { session }) });
    socket.on("session", (next) => {
      session = next;
    });
    let isReused = false;
    socket.on("secureConnect", () => {
      isReused = socket.isSessionReused();
    });
    return [(await socket.toArray().catch(() => [])).join(""), isReused];
  };
}

describe.each(["TLSv1.2", "TLSv1.3"] as const)("%s", (maxVersion) => {
  test("a client may resume its session", async () => {
    const client = await authority.issue("again");
    const files = { cert: readFileSync(client.certFile), key: readFileSync(client.keyFile) };
    const connectAgain = resumingClient(await open(configOf()), { ...files, maxVersion });
    expect(await connectAgain()).toEqual(["hello again", false]);
    expect(await connectAgain()).toEqual(["hello again", true]);
  });

  test("a session is resumed with the verifier's first verdict", async () => {
    const intermediate = await authority.intermediate("between", "4321");
    const client = await intermediate.issue("manual", { keyUsage: "dataEncipherment" });
    const [alone, key] = [readFileSync(client.certFile), readFileSync(client.keyFile)];
    const cert = `${alone}\n${readFileSync(intermediate.caFile)}`;
    const port = await open(configOf(), false, undefined, "peer");
    const incomplete = resumingClient(port, { cert: alone, key, maxVersion });
    expect(await incomplete()).toEqual([String(REJECTION_NOTICE), false]);
    expect(await incomplete()).toEqual([String(REJECTION_NOTICE), true]);
    const complete = resumingClient(port, { cert, key, maxVersion });
    expect(await complete()).toEqual(["hello manual", false]);
    expect(await complete()).toEqual(["hello manual", true]);
  });

  test.each(["trusted", "intermediate"])("no session outlasts its %s CA", async (kind) => {
    const intermediate = await authority.intermediate("brief", "3456", DAY_MS / 2);
    const client = await intermediate.issue("lasting", { lifeMs: DAY_MS });
    const ca = kind === "trusted" ? "" : readFileSync(intermediate.caFile);
    const own = {
      cert: `${readFileSync(client.certFile)}\n${ca}`,
      key: readFileSync(client.keyFile),
    };
    const trustedCaFile = (kind === "trusted" ? intermediate : authority).caFile;
    const connectAgain = resumingClient(await open(configOf({ trustedCaFile })), {
      ...own,
      maxVersion,
    });
    await connectAgain();
    expect(await connectAgain()).toEqual(["hello lasting", true]);
    // OpenSSL keeps the real time, so it accepts the whole handshake that follows.
    const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + DAY_MS * 0.75);
    onTestFinished(() => clock.mockRestore());
    expect(await connectAgain()).toEqual(["hello lasting", false]);
  });

  test.each(["certificate", "intermediate CA"])(
    "a client is rejected once its %s is revoked, with any session ticket",
    async (revoked) => {
      const intermediate = await authority.intermediate("middle", "1234");
      const client = await intermediate.issue("below");
      const crlFile = join(directory, "renewed.crl");
      copyFileSync(await authority.revoke(["77"]), crlFile);
      const tls = configOf({ crlFile });
      const identity = new RenewedIdentity(tls, logger);
      const port = await open(tls, false, identity, "peer");
      const cert = `${readFileSync(client.certFile)}\n${readFileSync(intermediate.caFile)}`;
      const key = readFileSync(client.keyFile);
      const connectAgain = resumingClient(port, { cert, key, maxVersion });
      expect(await connectAgain()).toEqual(["hello below", false]);
      const serial = revoked === "certificate" ? client.serialNumber : "1234";
      copyFileSync(await authority.revoke(["77", serial]), crlFile);
      await reread(identity);
      expect(await connectAgain()).toEqual([String(REJECTION_NOTICE), false]);
      // A rejected peer has completed the handshake, so it has any ticket that was issued.
      expect(await connectAgain()).toEqual([String(REJECTION_NOTICE), false]);
    },
  );
});

test("an HTTP request goes only to a server that Go accepts, on every connection", async () => {
  const intermediate = await authority.intermediate("http", "2345");
  const own = await intermediate.issue("localhost", {
    keyUsage: "dataEncipherment",
    hosts: ["127.0.0.1"],
  });
  const cert = `${readFileSync(own.certFile)}\n${readFileSync(intermediate.caFile)}`;
  let requests = 0;
  const listener = createHttpsServer({ cert, key: readFileSync(own.keyFile) }, (_, response) => {
    response.end(String(++requests));
  });
  servers.push(listener);
  await once(listener.listen(0, "127.0.0.1"), "listening");
  const { port } = listener.address() as AddressInfo;
  const agent = new Agent();
  const ask = async (host: string, { caFile }: TestAuthority): Promise<string> => {
    const tls = { ca: readFileSync(caFile), family: 4 };
    return (
      await httpRequest({ address: { host, port }, path: "/", tls, agent, timeoutMs: 60_000 })
    ).text;
  };
  await expect(ask("127.0.0.1", stranger)).rejects.toThrow("signed by unknown authority");
  await expect(ask("localhost", authority)).rejects.toThrow("not valid for any names");
  expect([await ask("127.0.0.1", authority), await ask("127.0.0.1", authority)]).toEqual([
    "1",
    "2",
  ]);
});

test("a member's own certificates are verified as others would verify them", async () => {
  const causesOf = ({ certFile, keyFile }: CertificateFiles, changes = {}, host = "localhost") =>
    peerCertificateProblems(configOf({ certFile, keyFile, ...changes }), [host]).join("\n");
  expect(causesOf(await authority.issue("recipe", { keyUsage: "dataEncipherment" }))).toBe("");
  const foreign = await stranger.issue("foreign");
  expect(causesOf(foreign)).toContain(`other members may reject ${foreign.certFile}`);
  expect(causesOf(foreign)).toContain("signed by an unknown CA");
  const serving = await authority.issue("serving", { usages: ["1.3.6.1.5.5.7.3.1"] });
  expect(causesOf(serving)).toContain("not valid for client authentication");
  expect(
    causesOf(serving, { clientCertFile: server.certFile, clientKeyFile: server.keyFile }),
  ).toBe("");
  expect(causesOf(server, {}, "n1.test")).toContain("valid for localhost, not n1.test");
  const wildcard = await authority.issue("wildcard", { hosts: ["*.etcd"] });
  expect(causesOf(wildcard, { allowedHosts: ["n2.etcd"] }, "n1.etcd")).toBe("");
  expect(causesOf(wildcard, {}, "a.n1.etcd")).toContain("valid for *.etcd, not a.n1.etcd");
  expect(causesOf(server, { allowedNames: ["member"] })).toContain('common name "server"');
  expect(causesOf(server, { crlFile: await authority.revoke([server.serialNumber]) })).toContain(
    "revoked",
  );
  const forClients = ({ certFile, keyFile }: CertificateFiles): string[] =>
    clientCertificateProblems(configOf({ certFile, keyFile }), ["localhost"]);
  expect(forClients(foreign)).toEqual([]);
  expect(forClients(await authority.issue("past", { lifeMs: -1000 }))).toEqual([
    expect.stringContaining("has expired"),
  ]);
});

test("certificates of old clusters pass, with RSA keys of 1024 bits", async () => {
  const old = await authority.issue("old-rsa", { rsaBits: 1024 });
  const port = await open(configOf({ certFile: old.certFile, keyFile: old.keyFile }));
  const trusted = readFileSync(authority.caFile);
  const [certificate, key] = [readFileSync(old.certFile), readFileSync(old.keyFile)];
  const options = secureOptions({ authorities: trusted, certificate, key });
  const socket = connectSecurely({ port, host: "127.0.0.1", ...options });
  expect((await socket.toArray()).join("")).toBe("hello old-rsa");
});

test("who is refused is told apart in the log", async () => {
  const revoked = await authority.issue("revoked");
  const crlFile = await authority.revoke(["77", revoked.serialNumber]);
  const port = await open(configOf({ crlFile }));
  const callers = [
    [undefined, "the client did not send a certificate"],
    [await stranger.issue("mallory"), /^the client's certificate is signed by an unknown CA/],
    [await authority.issue("old", { lifeMs: -1000 }), "the client's certificate has expired"],
    [
      await authority.issue("server-only", { usages: ["1.3.6.1.5.5.7.3.1"] }),
      "the client's certificate is not valid for client authentication (extended key usage)",
    ],
    [revoked, "the client's certificate is revoked"],
    [
      await authority.issue("elsewhere", { hosts: ["10.1.2.3"] }),
      /not valid for its address 127.0.0.1/,
    ],
  ] as const;
  addresses.length = 0;
  for (const [files, cause] of callers) {
    causes.length = 0;
    expect(await greet(port, files)).toBe("");
    expect(causes).toEqual([typeof cause === "string" ? cause : expect.stringMatching(cause)]);
  }
  expect(await greet(port, await authority.issue("bob"))).toBe("hello bob");
  expect(addresses.every((address) => /^127\.0\.0\.1:\d+$/.test(String(address)))).toBe(true);
});

/** The same files, with these certificates after the first. */
function withChain(files: CertificateFiles, ...authorities: TestAuthority[]): CertificateFiles {
  const paths = [files.certFile, ...authorities.map(({ caFile }) => caFile)];
  writeFileSync(files.certFile, paths.map((path) => readFileSync(path)).join("\n"));
  return files;
}

test.each([
  ["*.corp.test", false],
  ["e*.corp.test", false],
  ["etcd.corp.test.", false],
  ["*.other.corp.test", true],
])("under a CA that excludes etcd.corp.test, %s is accepted: %j", async (host, isAccepted) => {
  const ca = await authority.intermediate("constrained", "7001", DAY_MS, "etcd.corp.test");
  const files = withChain(await ca.issue("wild", { hosts: [host, "127.0.0.1"] }), ca);
  const [cert, key] = [readFileSync(files.certFile), readFileSync(files.keyFile)];
  // A peer port completes the handshake of a client that it rejects, which gives that a session.
  const port = await open(configOf(), false, undefined, "peer");
  let session: Buffer | undefined;
  for (const isResumed of [false, true]) {
    const options = { port, host: "127.0.0.1", cert, key, rejectUnauthorized: false };
    const socket = connectSecurely({
      ...options,
      maxVersion: "TLSv1.2",
      ...(session && { session }),
    });
    await once(socket, "secureConnect");
    session = socket.getSession();
    expect(socket.isSessionReused()).toBe(isResumed);
    const chunks = await socket.toArray().catch(() => []);
    expect(chunks.join("")).toBe(isAccepted ? "hello wild" : String(REJECTION_NOTICE));
  }
  const shown = await open(tlsConfigOf(files, "", { clientCertAuth: false }));
  const { options, watch } = outgoingTls(configOf(), logger)();
  const socket = connectSecurely({ ...options, port: shown, host: "127.0.0.1" });
  watch(socket);
  const greeting = await socket.toArray().then(String, String);
  expect(greeting).toContain(isAccepted ? "hello" : "(name constraints)");
});

test("a list applies to a trusted CA only if that CA's issuer has made it", async () => {
  const issuing = await authority.intermediate("issuing", "1000");
  const member = await issuing.issue("member");
  const caFile = join(directory, "issuing-and-root.pem");
  writeFileSync(caFile, [issuing, authority].map((ca) => readFileSync(ca.caFile)).join("\n"));
  const tls = tlsConfigOf(member, caFile, { crlFile: await issuing.revoke(["1000"]) });
  const byRoot = { ...tls, crlFile: await authority.revoke(["1000"]) };
  const [own, revoking] = [await open(tls), await open(byRoot)];
  const greetWith = async (port: number, options: ConnectionOptions): Promise<string> =>
    connectSecurely({ ...options, port, host: "127.0.0.1" })
      .toArray()
      .then(String, () => "");
  const completing = outgoingTls({ ...tls, crlFile: "" }, logger)().options;
  expect(await greetWith(own, completing)).toBe("hello member");
  expect(await greetWith(revoking, completing)).toBe("");
  // Like an etcd member, this port rejects the CA's serial number, so the CA must not be sent.
  expect(await greetWith(revoking, outgoingTls(tls, logger)().options)).toBe("hello member");
});

test("a client that has no certificate hears that it needs one", async () => {
  const ca = readFileSync(authority.caFile);
  const socket = connectSecurely({ port: await open(configOf()), host: "127.0.0.1", ca });
  const [error] = await once(socket, "error");
  expect(error).toMatchObject({ code: "ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED" });
});

test("a client that leaves during the handshake keeps no connection", async () => {
  const port = await open(configOf());
  const hello = await new Promise<Buffer>((resolve) => {
    const sent = new Duplex({ read() {}, write: (chunk) => resolve(chunk) });
    connectSecurely({ socket: sent });
  });
  const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
  causes.length = 0;
  socket.resume().end(hello);
  await once(socket, "end");
  // The handshake's timeout would end it too, with another cause.
  await expect.poll(() => causes).toContain("TLS handshake failed: socket hang up");
});

test("a client that distrusts the member is told apart", () => {
  const socket = new TLSSocket(new Socket());
  const problem = (reason: string): string =>
    handshakeProblem(Object.assign(new Error("long"), { reason }), socket);
  const text = "the client does not trust this member's certificate";
  expect(problem("ssl/tls alert bad certificate")).toBe(
    `${text} (remote error: tls: bad certificate)`,
  );
  expect(problem("tlsv1 alert unknown ca")).toBe(
    `${text} (remote error: tls: unknown certificate authority)`,
  );
  expect(problem("no shared cipher")).toBe("TLS handshake failed: no shared cipher");
});

test("common names and host names may be limited", async () => {
  const named = await open(configOf({ allowedNames: ["alice"] }));
  expect(await greet(named, await authority.issue("alice"))).toBe("hello alice");
  expect(await greet(named, await authority.issue("eve"))).toBe("");
  const hosted = await open(configOf({ allowedHosts: ["etcd.local"], skipsAddressCheck: true }));
  const here = await authority.issue("here", { hosts: ["etcd.local"] });
  expect(await greet(hosted, here)).toBe("hello here");
  expect(await greet(hosted, await authority.issue("there"))).toBe("");
});

test.for([
  [true, "hello undefined"],
  [false, expect.stringContaining("Client sent an HTTP request to an HTTPS server.")],
] as const)("plain text on a port that takes it or not (%s)", async ([takesPlainText, answer]) => {
  const socket = connect(await open(configOf(), takesPlainText), "127.0.0.1");
  socket.write("GET / HTTP/1.1\r\n\r\n");
  const [chunk] = await once(socket, "data");
  expect(String(chunk)).toEqual(answer);
  socket.destroy();
});

test("certificates are read from files of older tools, as Go reads them", () => {
  const pem = readFileSync(authority.caFile, "utf8");
  const path = join(directory, "older.pem");
  const read = (text: string): unknown => {
    writeFileSync(path, text);
    return new RenewedIdentity(configOf({ trustedCaFile: path }), logger).current;
  };
  read(`Certificate:\r\n  Data\r\n${pem.replaceAll("\n", "\r\n")}`);
  read(pem.replaceAll("CERTIFICATE", "X509 CERTIFICATE"));
  read(pem.replaceAll("CERTIFICATE", "TRUSTED CERTIFICATE"));
  expect(() => read(`${pem}\n${readFileSync(server.keyFile)}`)).toThrow("certificate 2 is corrupt");
});

test("a change of the files counts for the next connection, and half a change does not", async () => {
  const files = { certFile: `${directory}/now.pem`, keyFile: `${directory}/now.key` };
  const use = (from: CertificateFiles): void => {
    copyFileSync(from.certFile, files.certFile);
    copyFileSync(from.keyFile, files.keyFile);
  };
  use(server);
  const identity = new RenewedIdentity(configOf(files), logger);
  const first = identity.current;
  writeFileSync(files.keyFile, "no key at all");
  await reread(identity);
  expect(identity.current).toBe(first);
  expect(causes.at(-1)).toContain("now.key: invalid private key");
  use(await stranger.issue("server"));
  await reread(identity);
  expect(identity.current).not.toBe(first);
});

test.for([
  [{ certFile: "/nowhere.pem" }, "open /nowhere.pem: no such file or directory"],
  [{ trustedCaFile: "KEY" }, "certificate 1 is corrupt"],
  [{ crlFile: "CA" }, "expected DER, found PEM"],
] as const)("files that cannot be used are named: %o", ([changes, text]) => {
  const places = new Map([
    ["KEY", server.keyFile],
    ["CA", authority.caFile],
  ]);
  const named = Object.entries(changes).map(([name, path]) => [name, places.get(path) ?? path]);
  const make = (): unknown => new RenewedIdentity(configOf(Object.fromEntries(named)), logger);
  expect(make).toThrow(text);
});

test("a member that is dialled is known by its certificate's alternative names, and by allowed ones", async () => {
  const nameless = await authority.issue("localhost", { hosts: [] });
  const dial = async (
    { certFile, keyFile }: CertificateFiles,
    allowed: Partial<TlsConfig> = {},
  ): Promise<unknown> => {
    const port = await open(configOf({ certFile, keyFile }));
    const options = { port, host: "127.0.0.1", servername: "localhost" };
    const security = outgoingTls(configOf(allowed), logger)();
    const socket = connectSecurely({ ...options, ...security.options });
    security.watch(socket);
    const failed = once(socket, "error").then(([error]) => String(error));
    const end = await Promise.race([failed, once(socket, "secureConnect").then(() => "secure")]);
    socket.destroy();
    return end;
  };
  expect(await dial(server)).toBe("secure");
  expect(await dial(await authority.issue("good"))).toBe("secure");
  expect(await dial(await stranger.issue("good"))).toContain("signed by unknown authority");
  expect(await dial(server, { allowedNames: ["server"], allowedHosts: [] })).toBe("secure");
  expect(await dial(server, { allowedNames: ["member"] })).toContain('common name "server" of the');
  expect(await dial(server, { allowedHosts: ["*.local"] })).toContain("none of the host names of");
  expect(await dial(nameless)).toContain("certificate relies on legacy Common Name field");
});
