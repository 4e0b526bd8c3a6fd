// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { afterAll, beforeAll, expect, test } from "vitest";
import { AuthService, KVService } from "../../../../src/api/gen/etcdserverpb.ts";
import { silentLogger } from "../../../../src/base/contracts/logger.ts";
import { systemClock } from "../../../../src/platform/system-clock.ts";
import { JwtTokenProvider } from "../../../../src/server/auth/index.ts";
import { writeJwtKeys } from "../../../../src/server/auth/testing/jwt-key-files.ts";
import type { CallOptions, GrpcClient } from "../../../support/harness/grpc-client.ts";
import { ServerProcess } from "../../../support/harness/server-process.ts";
import { tempDir } from "../../../support/harness/temp-dir.ts";
import { CertificatePort } from "../subjects/certificate-port.ts";
import { expectRefusal, expectUnanswered, refusal } from "../subjects/refusal.ts";
import { bytes } from "../subjects/requests.ts";
import { Store } from "../subjects/store.ts";
import { describeLongCases, subjectCommand } from "../subjects/subject.ts";
import {
  cheapHashes,
  READWRITE,
  refusedAuth,
  sharedUsers,
  Users,
  withUsers,
} from "../subjects/users.ts";

const KEY = { key: bytes("k") };

function read(users: Users, options: CallOptions): Promise<unknown> {
  return users.store.client.unary(KVService.range, KEY, options);
}

const withToken = (token: string): CallOptions => ({ metadata: { token } });

describeLongCases("logins", () => {
  const users = sharedUsers(true);

  test("S-302 an unknown user and a wrong password are told alike", async () => {
    await expectRefusal(users().logIn("unknown"), refusedAuth.failed);
    await expectRefusal(users().logIn("root", "wrong"), refusedAuth.failed);
  });

  test("S-303 a user without a password cannot log in", async () => {
    await users().call(AuthService.userAdd, { name: "S-303", options: { noPassword: true } });
    await expectRefusal(
      users().logIn("S-303", "x"),
      refusal("UNKNOWN", "auth: authentication failed, password was given for no password user"),
    );
  });

  test("S-305 a simple token is sixteen letters and a place in the log", async () => {
    expect(await users().logIn("root")).toMatch(/^[A-Za-z]{16}\.\d+$/);
  });

  test("S-306 a token may have a word in front of it", async () => {
    await read(users(), { metadata: { authorization: `Bearer ${users().tokenOf("root")}` } });
  });

  test("S-307 what is no token is refused", () =>
    expectRefusal(read(users(), withToken("abc")), refusedAuth.token));

  test("S-308 an invented token waits for its place in the log", async () => {
    const token = `${"x".repeat(16)}.1000000000`;
    await expectUnanswered(
      read(users(), { ...withToken(token), signal: AbortSignal.timeout(500) }),
    );
  });

  test("S-310 a token ends with its password and its user", async () => {
    await users().add("S-310");
    const first = await users().logIn("S-310");
    await users().call(AuthService.userChangePassword, { name: "S-310", password: "S-310" });
    await expectRefusal(read(users(), withToken(first)), refusedAuth.token);
    const second = await users().logIn("S-310");
    await users().call(AuthService.userDelete, { name: "S-310" });
    await expectRefusal(read(users(), withToken(second)), refusedAuth.token);
  });

  test("S-311 tokens end when authentication is disabled", async () => {
    const token = users().tokenOf("root");
    await users().call(AuthService.authDisable, {});
    await users().call(AuthService.authEnable, {});
    await expectRefusal(read(users(), withToken(token)), refusedAuth.token);
    await users().logIn("root");
  });

  test("S-312 while it is disabled tokens are not looked at", async () => {
    await users().call(AuthService.authDisable, {});
    await read(users(), withToken("abc"));
    await users().call(AuthService.authEnable, {});
    await users().logIn("root");
  });
});

describeLongCases("tokens and the life of a server", () => {
  test("S-313 simple tokens end with the process", async () => {
    const before = await Store.open({ args: cheapHashes });
    const users = new Users(before);
    await users.enable();
    const { dataDir, ports } = before.server;
    await before.server.kill("SIGTERM");
    const after = await Store.open({ dataDir, ports, ownsDataDir: true, args: cheapHashes });
    try {
      const token = users.tokenOf("root");
      await expectRefusal(read(new Users(after), withToken(token)), refusedAuth.token);
    } finally {
      before.client.close();
      await after.close();
    }
  });
});

/**
 * The flag for tokens with a signing method, and a function that creates such tokens without the
 * server.
 */
function signedTokens(signMethod: string, isPublic = false, ttl = "5m") {
  const { publicKeyFile, privateKeyFile } = writeJwtKeys(tempDir(), signMethod);
  const keys = isPublic ? `pub-key=${publicKeyFile}` : `priv-key=${privateKeyFile}`;
  const options = { signMethod, publicKeyFile, privateKeyFile, ttlMs: 60_000 };
  const elsewhere = new JwtTokenProvider(options, systemClock, silentLogger);
  const make = async (username: string, authRevision: number): Promise<CallOptions> => {
    const login = { kind: "authenticated", username, authRevision, token: "" } as const;
    return withToken(String(await elsewhere.issue(login)));
  };
  return { args: [`--auth-token=jwt,sign-method=${signMethod},${keys},ttl=${ttl}`], make };
}

describeLongCases("signed tokens", () => {
  test("S-314 one that is over is refused", () =>
    withUsers(
      async (users) => {
        const token = await users.logIn("root");
        await expectRefusal(read(users, withToken(token)), refusedAuth.token);
      },
      true,
      signedTokens("ES256", false, "0s").args,
    ));

  test("S-315 one of another key or method is refused", () =>
    withUsers(
      async (users) => {
        await read(users, users.as("root"));
        const revision = await users.revision();
        for (const method of ["ES256", "RS256"]) {
          const foreign = await signedTokens(method).make("root", revision);
          await expectRefusal(read(users, foreign), refusedAuth.token);
        }
      },
      true,
      signedTokens("ES256").args,
    ));

  test("S-316 a member with a public key gives no tokens, and takes those of others", () => {
    const { args, make } = signedTokens("ES256", true);
    return withUsers(
      async (users) => {
        const none = refusal("UNKNOWN", "auth: token signing attempted with verify-only key");
        await expectRefusal(users.enable(), none);
        await read(users, await make("root", await users.revision()));
      },
      false,
      args,
    );
  });

  test("S-317 options that make no sense end the start", async () => {
    for (const option of ["other", "jwt", "jwt,sign-method=ES256", "jwt,sign-method"]) {
      const args = [`--auth-token=${option}`];
      const ended = await ServerProcess.runToEnd(subjectCommand(), { dataDir: tempDir(), args });
      expect((await ended.exited()).code).toBe(1);
    }
  });
});

describeLongCases("certificates as users", () => {
  let users: Users;
  let secure: GrpcClient;
  let port: CertificatePort;

  beforeAll(async () => {
    port = await CertificatePort.create(cheapHashes);
    users = new Users(await Store.open(port.options));
    await users.enable();
    await users.addWith("u", [READWRITE, "k"]);
    secure = await port.client("u");
  });

  afterAll(async () => {
    secure?.close();
    await users?.store.close();
    port?.dispose();
  });

  test("S-318 without a token the common name is the user", async () => {
    await secure.unary(KVService.put, KEY);
    await expectRefusal(secure.unary(KVService.put, { key: bytes("x") }), refusedAuth.denied);
  });

  test("S-319 a token goes before the certificate", async () => {
    await secure.unary(KVService.put, { key: bytes("x") }, users.as("root"));
    await expectRefusal(secure.unary(KVService.put, KEY, withToken("abc")), refusedAuth.token);
  });

  test("S-320 the gateway's certificate is nobody's", async () => {
    const metadata = { "grpcgateway-accept": "application/json" };
    await expectRefusal(secure.unary(KVService.put, KEY, { metadata }), refusedAuth.userEmpty);
  });
});
