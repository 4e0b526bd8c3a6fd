// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { type JwtOptions, JwtTokenProvider } from "./jwt-tokens.ts";
import { SIGN_METHODS, writeJwtKeys } from "./testing/jwt-key-files.ts";

const NOW_MS = 1_800_000_000_000;
const PATIENCE = { timeout: 30_000 };
const TTL_MS = 60_000;

class Bench {
  nowMs = 0;
  readonly messages: string[] = [];
  readonly provider: JwtTokenProvider;

  constructor(options: Omit<JwtOptions, "ttlMs">) {
    const clock = { monotonicMs: () => this.nowMs, unixMs: () => NOW_MS + this.nowMs };
    const logger: Logger = {
      enabled: () => true,
      log: (_, __, text) => void this.messages.push(text),
    };
    this.provider = new JwtTokenProvider({ ...options, ttlMs: TTL_MS }, clock, logger);
  }

  async issue(): Promise<string> {
    const login = { kind: "authenticated", username: "ann", token: "", authRevision: 7 } as const;
    const token = await this.provider.issue(login);
    return typeof token === "string" ? token : token.message;
  }

  async callerOf(token: string): Promise<unknown> {
    if (this.provider.callerOf(token) === undefined) await this.provider.judged(token);
    return this.provider.callerOf(token);
  }
}

const ANN = { username: "ann", authRevision: 7 };
/** A part of a token. */
const part = (fields: object): string => Buffer.from(JSON.stringify(fields)).toString("base64url");

test.each([
  ...SIGN_METHODS.map((method) => [method, 2048] as const),
  ["RS256", 1024] as const,
  ["PS256", 1024] as const,
])("%s signs tokens that are good for their time (RSA: %i bits)", async (signMethod, rsaBits) => {
  const bench = new Bench({ signMethod, ...writeJwtKeys(tempDir(), signMethod, rsaBits) });
  const token = await bench.issue();
  expect(JSON.parse(Buffer.from(token.split(".")[0] ?? "", "base64url").toString())).toEqual({
    alg: signMethod,
    typ: "JWT",
  });
  expect(await bench.callerOf(token)).toEqual(ANN);
  expect(await bench.callerOf(`${token.slice(0, -4)}AAAA`)).toBeUndefined();
  bench.nowMs = TTL_MS - 1;
  expect(await bench.callerOf(token)).toEqual(ANN);
  bench.nowMs = TTL_MS;
  expect(await bench.callerOf(token)).toBeUndefined();
});

test("a member with the public key alone checks tokens and signs none", async () => {
  const keys = writeJwtKeys(tempDir(), "ES256");
  const signer = new Bench({ signMethod: "ES256", ...keys });
  const bench = new Bench({ signMethod: "ES256", ...keys, privateKeyFile: undefined });
  expect(await bench.callerOf(await signer.issue())).toEqual(ANN);
  expect(await bench.issue()).toBe("auth: token signing attempted with verify-only key");
});

test.each([2048, 1024])(
  "tokens without a signature, of another method or another key are not good (%i)",
  async (bits) => {
    const directory = tempDir();
    const keys = writeJwtKeys(directory, "RS256", bits);
    const bench = new Bench({ signMethod: "RS256", ...keys });
    const claims = part({ username: "root", revision: 7 });
    expect(await bench.callerOf(`${part({ alg: "none", typ: "JWT" })}.${claims}.`)).toBeUndefined();
    // The public key, which is no secret, used as an HMAC secret.
    const secret = { publicKeyFile: undefined, privateKeyFile: keys.publicKeyFile };
    const forger = new Bench({ signMethod: "HS256", ...secret });
    expect(await bench.callerOf(await forger.issue())).toBeUndefined();
    const other = new Bench({ signMethod: "PS256", ...keys });
    expect(await bench.callerOf(await other.issue())).toBeUndefined();
    const stranger = new Bench({ signMethod: "RS256", ...writeJwtKeys(tempDir(), "RS256") });
    expect(await bench.callerOf(await stranger.issue())).toBeUndefined();
    for (const text of ["", "x", "a.b.c", "..", `${claims}.${claims}.`]) {
      expect(await bench.callerOf(text)).toBeUndefined();
    }
  },
);

test("keys are read again when their files change, and stay when the new ones are corrupted", async () => {
  const directory = tempDir();
  const keys = writeJwtKeys(directory, "EdDSA");
  const bench = new Bench({ signMethod: "EdDSA", ...keys });
  const old = await bench.issue();
  expect(await bench.callerOf(old)).toEqual(ANN);
  writeJwtKeys(directory, "EdDSA");
  await expect.poll(() => bench.callerOf(old), PATIENCE).toBeUndefined();
  const token = await bench.issue();
  expect(await bench.callerOf(token)).toEqual(ANN);
  writeFileSync(keys.privateKeyFile, "half a key");
  await expect
    .poll(async () => [await bench.callerOf(token), bench.messages.at(-1)], PATIENCE)
    .toEqual([ANN, "cannot reload the JWT keys; keeping the old ones"]);
  expect(await bench.callerOf(await bench.issue())).toEqual(ANN);
});

test.each([
  ["no key", { signMethod: "HS256" }, "auth: missing key data"],
  ["no public key either", { signMethod: "RS256" }, "auth: missing key data"],
  ["a key for something else", { signMethod: "ES384", key: "ES256" }, "is not valid for ES384"],
  ["keys that do not match", { signMethod: "ES256", pub: true }, "public and private keys don't"],
])("%s is told at the start", (_, { signMethod, key, pub }: Record<string, unknown>, text) => {
  const of = String(key ?? signMethod);
  const isGiven = key !== undefined || pub !== undefined;
  const { privateKeyFile } = isGiven ? writeJwtKeys(tempDir(), of) : {};
  const { publicKeyFile } = pub === undefined ? {} : writeJwtKeys(tempDir(), of);
  const options = { signMethod: String(signMethod), publicKeyFile, privateKeyFile };
  expect(() => new Bench(options)).toThrow(String(text));
});

test("an RSA key that etcd finds too short is told at the start", () => {
  const options = { signMethod: "RS256", ...writeJwtKeys(tempDir(), "RS256", 768) };
  expect(() => new Bench(options)).toThrow("768-bit RSA keys are insecure");
});

test("a file that is not there is named in the system's words", () => {
  const options = { signMethod: "RS256", publicKeyFile: "/none", privateKeyFile: undefined };
  expect(() => new Bench(options)).toThrow("open /none: no such file or directory");
});
