// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { request as plainRequest } from "node:http";
import { type RequestOptions, request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type CertificateFiles, TestAuthority } from "../../../support/harness/certificates.ts";
import { freePort } from "../../../support/harness/free-port.ts";
import { ServerProcess } from "../../../support/harness/server-process.ts";
import { describeLongCases, subjectCommand } from "../subjects/subject.ts";

const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
const ANSWER_MS_MAX = 5000;
const SUITE = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";

/** A client's certificate and TLS options; every client trusts the server's authority. */
interface Caller extends RequestOptions {
  readonly files?: CertificateFiles;
}

describeLongCases("seen on the running etcd: TLS", () => {
  let directory: string;
  let authority: TestAuthority;
  let stranger: TestAuthority;
  let server: CertificateFiles;
  let good: CertificateFiles;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "etcdx-tls-"));
    authority = await TestAuthority.create("good", directory);
    stranger = await TestAuthority.create("stranger", directory);
    server = await authority.issue("server");
    good = await authority.issue("alice");
  });

  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  /** Runs `use` with the port of a TLS server that has these flags. */
  async function serving(flags: readonly string[], use: (port: number) => Promise<void>) {
    const ports = { client: await freePort(), peer: await freePort() };
    const own = `127.0.0.1:${ports.client}`;
    const args = [
      `--cert-file=${server.certFile}`,
      `--key-file=${server.keyFile}`,
      // The harness checks readiness in plain text.
      `--listen-client-urls=https://${own},http://${own}`,
      ...flags,
    ];
    const running = await ServerProcess.start(subjectCommand(), { ports, args });
    try {
      await use(ports.client);
    } finally {
      await running.dispose();
    }
  }

  /** Returns the status of the answer, or "refused". */
  function ask(port: number, { files, ...options }: Caller = {}): Promise<number | "refused"> {
    const own =
      files === undefined
        ? {}
        : { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
    const ca = readFileSync(authority.caFile);
    return new Promise((resolve) => {
      const place = { host: "127.0.0.1", port, path: "/version", agent: false };
      const asked = request({ ...place, ca, ...own, timeout: ANSWER_MS_MAX, ...options });
      asked.once("response", (response) => {
        response.resume();
        resolve(response.statusCode ?? 0);
      });
      asked.once("timeout", () => asked.destroy(new Error("no answer")));
      asked.once("error", () => resolve("refused"));
      asked.end();
    });
  }

  test("O-tls-1 a certificate alone secures the port, for whoever trusts its authority", async () => {
    await serving([], async (port) => {
      expect(await ask(port)).toBe(200);
      expect(await ask(port, { files: await stranger.issue("anybody") })).toBe(200);
      expect(await ask(port, { ca: readFileSync(stranger.caFile) })).toBe("refused");
      expect(await ask(port, { maxVersion: "TLSv1.2" })).toBe(200);
      expect(await ask(port, { ciphers: "ALL:@SECLEVEL=0", maxVersion: "TLSv1.1" })).toBe(
        "refused",
      );
      expect(await ask(port, { servername: "elsewhere.example" })).toBe("refused");
    });
  });

  test("O-tls-2 certificates are demanded, and only good ones pass", async () => {
    const flags = ["--client-cert-auth", `--trusted-ca-file=${authority.caFile}`];
    await serving(flags, async (port) => {
      const callers = {
        good,
        stranger: await stranger.issue("mallory"),
        expired: await authority.issue("expired", { lifeMs: -1000 }),
        serverOnly: await authority.issue("server-only", { usages: [SERVER_AUTH] }),
        otherHost: await authority.issue("other-host", { hosts: ["10.9.8.7"] }),
      };
      const answers: Record<string, number | "refused"> = { nobody: await ask(port) };
      for (const [name, files] of Object.entries(callers))
        answers[name] = await ask(port, { files });
      expect(answers).toEqual({
        ...{ nobody: "refused", good: 200, stranger: "refused", expired: "refused" },
        ...{ serverOnly: "refused", otherHost: 200 },
      });
    });
  });

  test("O-tls-3 a list of trusted authorities alone demands certificates", async () => {
    await serving([`--trusted-ca-file=${authority.caFile}`], async (port) => {
      expect(await ask(port)).toBe("refused");
      expect(await ask(port, { files: good })).toBe(200);
    });
  });

  test("O-tls-4 a revoked certificate is refused, by its serial number", async () => {
    const revoked = await authority.issue("revoked");
    const list = await authority.revoke([revoked.serialNumber]);
    const flags = [`--trusted-ca-file=${authority.caFile}`, `--client-crl-file=${list}`];
    await serving(flags, async (port) => {
      expect(await ask(port, { files: revoked })).toBe("refused");
      expect(await ask(port, { files: good })).toBe(200);
    });
  });

  test("O-tls-5 only certificates for the allowed host names pass", async () => {
    const named = await authority.issue("named", { hosts: ["client.example"] });
    const allowed = "--client-cert-allowed-hostname=client.example";
    await serving([`--trusted-ca-file=${authority.caFile}`, allowed], async (port) => {
      expect(await ask(port, { files: named })).toBe(200);
      expect(await ask(port, { files: good })).toBe("refused");
    });
  });

  test("S-508 plain text and TLS do not reach each other", async () => {
    await serving([], async (port) => {
      expect(await ask(port)).toBe(200);
    });
    const ports = { client: await freePort(), peer: await freePort() };
    const url = `https://127.0.0.1:${ports.client}`;
    const dataDir = join(directory, "only-tls");
    const args = [
      ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
      ...[`--cert-file=${server.certFile}`, `--key-file=${server.keyFile}`, "--log-level=info"],
    ];
    const running = await ServerProcess.begin(subjectCommand(), { dataDir, ports, args });
    try {
      await running.logged("ready to serve client requests");
      const asked = plainRequest({ host: "127.0.0.1", port: ports.client, path: "/version" });
      const status = await new Promise((resolve) => {
        asked.once("response", (response) => resolve(response.statusCode));
        asked.once("error", () => resolve("refused"));
        asked.end();
      });
      // Ours answers with status 400 and the reason; etcd closes the connection.
      expect([400, "refused"]).toContain(status);
    } finally {
      await running.kill("SIGKILL");
    }
    const plain = await ServerProcess.start(subjectCommand());
    expect(await ask(plain.ports.client)).toBe("refused");
    await plain.dispose();
  });

  test("S-509 versions and cipher suites may be limited", async () => {
    await serving(["--tls-min-version=TLS1.3"], async (port) => {
      expect(await ask(port, { maxVersion: "TLSv1.2" })).toBe("refused");
      expect(await ask(port)).toBe(200);
    });
    await serving([`--cipher-suites=${SUITE}`, "--tls-max-version=TLS1.2"], async (port) => {
      const { wanted, other } = {
        wanted: "ECDHE-ECDSA-AES128-GCM-SHA256",
        other: "ECDHE-ECDSA-AES256-GCM-SHA384",
      };
      expect(await ask(port, { ciphers: wanted })).toBe(200);
      expect(await ask(port, { minVersion: "TLSv1.3" })).toBe("refused");
      expect(await ask(port, { ciphers: other, maxVersion: "TLSv1.2" })).toBe("refused");
    });
  });

  test("Go's weak cipher suites are offered only if they are named", async () => {
    const weak = { ciphers: "ECDHE-ECDSA-AES128-SHA256", maxVersion: "TLSv1.2" } as const;
    await serving([], async (port) => {
      expect(await ask(port, weak)).toBe("refused");
      expect(await ask(port, { ...weak, ciphers: "ECDHE-ECDSA-AES128-SHA" })).toBe(200);
      for (const ecdhCurve of [
        "X25519MLKEM768",
        "SecP256r1MLKEM768",
        "SecP384r1MLKEM1024",
        "P-521",
      ])
        expect(await ask(port, { ecdhCurve }), ecdhCurve).toBe(200);
    });
    const named = `${SUITE},TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256,TLS_RSA_WITH_3DES_EDE_CBC_SHA`;
    await serving([`--cipher-suites=${named}`], async (port) => {
      expect(await ask(port, weak)).toBe(200);
    });
  });

  test.each([
    ["O-tls-6", [], "TLS key/cert (--cert-file, --key-file) must be provided for client url"],
    ["O-tls-7", ["CERT"], "KeyFile and CertFile must both be present"],
    ["O-tls-8", ["CERT", "OTHER"], "tls: private key does not match public key"],
    ["O-tls-9", ["CERT", "KEY", "--cipher-suites=FOO"], 'unexpected TLS cipher suite \\"FOO\\"'],
    ["O-tls-10", ["CERT", "KEY", "--tls-min-version=TLS1.1"], "unexpected TLS version"],
    ["O-tls-11", ["CERT", "KEY", "--trusted-ca-file=/nowhere"], "open /nowhere: no such file"],
  ] as const)("%s a start with %j is refused with the cause", async (_, words, cause) => {
    const files = new Map([
      ["CERT", `--cert-file=${server.certFile}`],
      ["KEY", `--key-file=${server.keyFile}`],
      ["OTHER", `--key-file=${good.keyFile}`],
    ]);
    const url = `https://127.0.0.1:${await freePort()}`;
    const args = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
    const dataDir = mkdtempSync(join(directory, "refused-"));
    const ended = await ServerProcess.runToEnd(subjectCommand(), {
      dataDir,
      args: [...args, ...words.map((word) => files.get(word) ?? word)],
    });
    expect(await ended.exited()).toEqual({ code: 1, signal: null });
    expect(ended.log).toContain(cause);
  });
});
