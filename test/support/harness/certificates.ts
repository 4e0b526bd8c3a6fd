// SPDX-License-Identifier: Apache-2.0
//
// Certificates for tests, created on demand.

import "reflect-metadata";
import { webcrypto } from "node:crypto";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import * as x509 from "@peculiar/x509";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const HOUR_MS = 60 * 60 * 1000;
const DAY_MS = 24 * HOUR_MS;
const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;

export interface CertificateOptions {
  /**
   * Subject alternative names: hosts, addresses and URLs; by default `localhost` and 127.0.0.1. If empty, there is only the
   * common name.
   */
  readonly hosts?: readonly string[];
  /** Milliseconds from now; by default an hour. */
  readonly lifeMs?: number;
  readonly usages?: readonly string[];
  /** A key usage without `digitalSignature`, which OpenSSL rejects and Go accepts. */
  readonly keyUsage?: "dataEncipherment";
  /** Makes an RSA key of this size; by default the key is a curve's. */
  readonly rsaBits?: number;
}

/** Files for the TLS flags. */
export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly serialNumber: string;
}

/** The files of members whose certificate and authorities change while they run. */
export class RenewableFiles {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;

  constructor(directory: string) {
    this.caFile = join(directory, "ca.pem");
    this.certFile = join(directory, "cert.pem");
    this.keyFile = join(directory, "key.pem");
  }

  trust(...authorities: readonly TestAuthority[]): void {
    writeFileSync(this.caFile, authorities.map(({ caFile }) => readFileSync(caFile)).join("\n"));
  }

  show({ certFile, keyFile }: CertificateFiles): void {
    copyFileSync(certFile, this.certFile);
    copyFileSync(keyFile, this.keyFile);
  }
}

/** A certificate authority with its files in one directory. */
export class TestAuthority {
  readonly caFile: string;
  readonly #name: string;
  readonly #directory: string;
  readonly #keys: webcrypto.CryptoKeyPair;
  #serial = 1;

  private constructor(name: string, directory: string, keys: webcrypto.CryptoKeyPair) {
    this.#name = name;
    this.#directory = directory;
    this.#keys = keys;
    this.caFile = join(directory, `${name}-ca.pem`);
  }

  static async create(name: string, directory: string): Promise<TestAuthority> {
    const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
    const authority = new TestAuthority(name, directory, keys);
    const certificate = await x509.X509CertificateGenerator.createSelfSigned({
      serialNumber: "01",
      name: `CN=${name}`,
      ...life(DAY_MS),
      keys,
      signingAlgorithm: ALGORITHM,
      extensions: [new x509.BasicConstraintsExtension(true, undefined, true)],
    });
    writeFileSync(authority.caFile, certificate.toString("pem"));
    return authority;
  }

  /** An intermediate CA that this one has signed. */
  async intermediate(
    name: string,
    serialNumber: string,
    lifeMs = DAY_MS,
    excludedHost?: string,
  ): Promise<TestAuthority> {
    const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
    const authority = new TestAuthority(name, this.#directory, keys);
    const certificate = await x509.X509CertificateGenerator.create({
      serialNumber,
      subject: `CN=${name}`,
      issuer: `CN=${this.#name}`,
      ...life(lifeMs),
      publicKey: keys.publicKey,
      signingKey: this.#keys.privateKey,
      signingAlgorithm: ALGORITHM,
      extensions: [
        new x509.BasicConstraintsExtension(true, undefined, true),
        ...(excludedHost === undefined ? [] : [excluding(excludedHost)]),
      ],
    });
    writeFileSync(authority.caFile, certificate.toString("pem"));
    return authority;
  }

  /** Creates a certificate and its key as files with this name. */
  async issue(commonName: string, options: CertificateOptions = {}): Promise<CertificateFiles> {
    const { hosts = ["localhost", "127.0.0.1"], lifeMs = HOUR_MS, rsaBits } = options;
    const keys = await (rsaBits === undefined
      ? webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"])
      : webcrypto.subtle.generateKey(rsaOf(rsaBits), true, ["sign", "verify"]));
    const serialNumber = (++this.#serial).toString(16).padStart(2, "0");
    const certificate = await x509.X509CertificateGenerator.create({
      serialNumber,
      subject: `CN=${commonName}`,
      issuer: `CN=${this.#name}`,
      ...life(lifeMs),
      publicKey: keys.publicKey,
      signingKey: this.#keys.privateKey,
      signingAlgorithm: ALGORITHM,
      extensions: [
        new x509.ExtendedKeyUsageExtension([...(options.usages ?? [serverAuth, clientAuth])]),
        ...alternativeNames(hosts),
        ...(options.keyUsage
          ? [new x509.KeyUsagesExtension(x509.KeyUsageFlags[options.keyUsage])]
          : []),
      ],
    });
    const files = {
      certFile: join(this.#directory, `${this.#name}-${commonName}.pem`),
      keyFile: join(this.#directory, `${this.#name}-${commonName}.key`),
      serialNumber,
    };
    writeFileSync(files.certFile, certificate.toString("pem"));
    const key = await webcrypto.subtle.exportKey("pkcs8", keys.privateKey);
    writeFileSync(files.keyFile, x509.PemConverter.encode(key, "PRIVATE KEY"));
    return files;
  }

  /** Writes a revocation list in DER form and returns its path. */
  async revoke(serialNumbers: readonly string[]): Promise<string> {
    const list = await x509.X509CrlGenerator.create({
      issuer: `CN=${this.#name}`,
      thisUpdate: new Date(),
      entries: serialNumbers.map((serialNumber) => ({ serialNumber, revocationDate: new Date() })),
      signingAlgorithm: ALGORITHM,
      signingKey: this.#keys.privateKey,
    });
    const path = join(this.#directory, `${this.#name}.crl`);
    writeFileSync(path, new Uint8Array(list.rawData));
    return path;
  }
}

/** One DER value. */
export function der(tag: number, ...content: readonly Uint8Array[]): Buffer<ArrayBuffer> {
  const bytes = Buffer.concat(content);
  const length: number[] = [];
  for (let rest = bytes.length; rest > 0; rest >>>= 8) length.unshift(rest & 0xff);
  const header = bytes.length < 0x80 ? [bytes.length] : [0x80 + length.length, ...length];
  return Buffer.concat([Buffer.of(tag, ...header), bytes]);
}

/** An unsigned revocation list, which is much faster to make than a signed one. */
export function revocationListOf(serials: readonly Uint8Array[]): Buffer {
  const now = der(0x17, Buffer.from("250101000000Z"));
  const nextUpdate = der(0x18, Buffer.from("20600101000000Z"));
  const entries = Buffer.concat(serials.map((serial) => der(0x30, der(2, serial), now)));
  return der(0x30, der(0x30, der(0x30), der(0x30), now, nextUpdate, der(0x30, entries)));
}

function excluding(host: string): x509.Extension {
  const constraints = der(0x30, der(0xa1, der(0x30, der(0x82, Buffer.from(host)))));
  return new x509.Extension("2.5.29.30", true, constraints);
}

function rsaOf(modulusLength: number): webcrypto.RsaHashedKeyGenParams {
  const publicExponent = Uint8Array.of(1, 0, 1);
  return { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256", modulusLength, publicExponent };
}

function alternativeNames(hosts: readonly string[]): x509.Extension[] {
  if (hosts.length === 0) return [];
  const typeOf = (value: string) => (value.includes("://") ? "url" : isIP(value) ? "ip" : "dns");
  const names = hosts.map((value) => ({ type: typeOf(value), value }) as const);
  return [new x509.SubjectAlternativeNameExtension(names)];
}

function life(lifeMs: number): { readonly notBefore: Date; readonly notAfter: Date } {
  const nowMs = Date.now();
  return { notBefore: new Date(nowMs - 2 * HOUR_MS), notAfter: new Date(nowMs + lifeMs) };
}
