// SPDX-License-Identifier: Apache-2.0

import { constants, createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext } from "node:tls";
import { errorText } from "../../base/error-text.ts";
import { type PemBlock, pemBlocks } from "../../base/pem.ts";
import { systemErrorText } from "../../base/system-error.ts";
import type { ReadFile } from "../../platform/renewed-files.ts";
import { fieldsOf } from "../../platform/tls/certificate-fields.ts";
import type { Side } from "../../platform/tls/certificate-path.ts";
import { ChainVerifier } from "../../platform/tls/chain-verifier.ts";
import { cipherList, KEY_EXCHANGE_GROUPS } from "../../platform/tls/secure-options.ts";
import { authoritiesIn, systemAuthorities } from "../../platform/tls/system-authorities.ts";
import type { TlsConfig } from "../config/index.ts";
import { RevocationList } from "./revocation-list.ts";

/**
 * When the first CA expires on which a context's sessions may depend. OpenSSL does not verify a
 * resumed session again, and its ticket has no CAs, so all tickets must be discarded then.
 */
class SessionDeadline {
  readonly #trusted: readonly X509Certificate[];
  #untilMs = Number.POSITIVE_INFINITY;

  constructor(trusted: readonly X509Certificate[]) {
    this.#trusted = trusted;
    this.#reset();
  }

  dependOn(authorities: readonly X509Certificate[]): void {
    for (const { validTo } of authorities)
      this.#untilMs = Math.min(this.#untilMs, Date.parse(validTo) || this.#untilMs);
  }

  /** Calls `discard` once after the deadline, and then begins anew. */
  check(discard: () => void): void {
    if (Date.now() <= this.#untilMs) return;
    discard();
    this.#reset();
  }

  #reset(): void {
    this.#untilMs = Number.POSITIVE_INFINITY;
    this.dependOn(this.#trusted.filter(({ validTo }) => Date.parse(validTo) >= Date.now()));
  }
}

const SESSIONS = "etcdx";

/** Unusable files; the message names the file and the cause. */
export class TlsFilesError extends Error {
  override readonly name = "TlsFilesError";
}

/** Certificates, keys and lists that match each other. */
export interface Identity {
  readonly context: SecureContext;
  /** The expiry of the own certificate, in Unix milliseconds. */
  readonly notAfterMs: number;
  /** @param isLeaf whether it is the first certificate of its chain */
  readonly isRevoked: (certificate: X509Certificate, isLeaf: boolean) => boolean;
  readonly sessions: SessionDeadline;
  /** The own certificate and those that are sent with it. */
  readonly chain: readonly X509Certificate[];
  /** For the chains that OpenSSL rejects, by the side that presents them. */
  readonly verifiers: Readonly<Record<Side, ChainVerifier>>;
}

export interface TlsFiles
  extends Pick<TlsConfig, "certFile" | "keyFile" | "trustedCaFile" | "crlFile">,
    Pick<TlsConfig, "ciphers" | "minVersion" | "maxVersion"> {
  /** Whether the other side needs a certificate, even without configured authorities. */
  readonly clientCertAuth: boolean;
  /** Whether the files are for the connections that a member opens. */
  readonly isOutgoing?: boolean;
}

/**
 * The certificates in some blocks of a file. Node would silently skip those that it cannot read,
 * and all with an older label.
 */
function certificatesIn(path: string, blocks: readonly PemBlock[]): X509Certificate[] {
  if (blocks.length === 0) throw new TlsFilesError(`${path}: no certificate found`);
  return blocks.map(({ bytes }, at) => {
    try {
      const certificate = new X509Certificate(bytes);
      if (certificate.raw.length < bytes.length) throw new Error("trailing data");
      return certificate;
    } catch (error) {
      throw new TlsFilesError(`${path}: certificate ${at + 1} is corrupt: ${errorText(error)}`);
    }
  });
}

/** What Go offers for TLS 1.2, in its order: no RSA key exchange, and no CBC with SHA-256. */
const GO_DEFAULT_CIPHERS = [
  "AES128-GCM-SHA256",
  "AES256-GCM-SHA384",
  "CHACHA20-POLY1305",
  "AES128-SHA",
  "AES256-SHA",
].flatMap((cipher) => [`ECDHE-ECDSA-${cipher}`, `ECDHE-RSA-${cipher}`]);

/** Parses all files for a port or for outgoing connections, or throws. */
export function readIdentity(files: TlsFiles, readFile: ReadFile): Identity {
  const read: ReadFile = (path) => {
    try {
      return readFile(path);
    } catch (error) {
      throw new TlsFilesError(`open ${path}: ${systemErrorText(error)}`);
    }
  };
  const { certFile, keyFile, crlFile } = files;
  const own = certFile === "" ? undefined : readPair(certFile, keyFile, read);
  const authorities = readAuthorities(files, read);
  // Parsing the system's list takes 30 ms: skip it if no certificates are verified.
  const isBySystem = authorities.length === 0 && files.clientCertAuth;
  const system = isBySystem ? systemAuthorities() : undefined;
  const ca = system ?? authorities.map(String);
  const trusted = (): X509Certificate[] => (system ? authoritiesIn(system) : authorities);
  const revoked = crlFile === "" ? undefined : readRevoked(crlFile, read);
  // OpenSSL completes a lone certificate from the trusted CAs, unless a second one follows it. An etcd
  // member would reject such a CA if its serial number is in the revocation list, even another issuer's.
  const staysAlone =
    files.isOutgoing === true &&
    own?.chain.length === 1 &&
    authorities.some((each) => revoked?.has(each.serialNumber) && !isIssuerOf(revoked, each));
  return {
    context: createSecureContext({
      ...(own === undefined ? {} : { cert: own.cert.repeat(staysAlone ? 2 : 1), key: own.key }),
      ...(ca.length === 0 ? {} : { ca, allowPartialTrustChain: true }),
      ciphers: cipherList(files.ciphers.length > 0 ? files.ciphers : GO_DEFAULT_CIPHERS),
      ...KEY_EXCHANGE_GROUPS,
      minVersion: files.minVersion,
      maxVersion: files.maxVersion,
      // Without it, OpenSSL refuses sessions that go on where client certificates are demanded. The
      // keys of sessions belong to the context: with new files, every handshake is a whole one.
      sessionIdContext: SESSIONS,
      // A resumed session has no certificate chain to check against the revocation list.
      ...(crlFile === "" ? {} : { secureOptions: constants.SSL_OP_NO_TICKET }),
    }),
    notAfterMs: own?.notAfterMs ?? Number.POSITIVE_INFINITY,
    isRevoked: (certificate, isLeaf) => {
      if (revoked?.has(certificate.serialNumber) !== true) return false;
      // A peer that uses OpenSSL may send a trusted CA that its certificate file does not hold.
      const isTrustedCa = !isLeaf && authorities.some(({ raw }) => raw.equals(certificate.raw));
      return !isTrustedCa || isIssuerOf(revoked, certificate);
    },
    sessions: new SessionDeadline(authorities),
    chain: own?.chain ?? [],
    verifiers: {
      client: new ChainVerifier("client", trusted),
      server: new ChainVerifier("server", trusted),
    },
  };
}

/** Serial numbers are unique only among the certificates of one issuer. True in doubt. */
function isIssuerOf(list: RevocationList, certificate: X509Certificate): boolean {
  try {
    return fieldsOf(certificate).issuer.equals(list.issuer);
  } catch {
    return true;
  }
}

/** As in Go, every block has to be a certificate, whatever its label is. */
function readAuthorities({ trustedCaFile }: TlsFiles, read: ReadFile): X509Certificate[] {
  if (trustedCaFile === "") return [];
  return certificatesIn(trustedCaFile, pemBlocks(read(trustedCaFile)));
}

function readPair(certFile: string, keyFile: string, read: ReadFile) {
  const blocks = pemBlocks(read(certFile)).filter(({ label }) => label === "CERTIFICATE");
  const chain = certificatesIn(certFile, blocks);
  const [first] = chain;
  const key = read(keyFile);
  let matches: boolean | undefined;
  try {
    matches = first?.checkPrivateKey(createPrivateKey(key));
  } catch (error) {
    throw new TlsFilesError(`${keyFile}: invalid private key: ${errorText(error)}`);
  }
  if (matches !== true) {
    const text = `tls: private key does not match public key (${keyFile}, ${certFile})`;
    throw new TlsFilesError(text);
  }
  return { chain, cert: chain.join(""), key, notAfterMs: Date.parse(first?.validTo ?? "") };
}

function readRevoked(path: string, read: ReadFile): RevocationList {
  const list = read(path);
  try {
    return new RevocationList(list);
  } catch (error) {
    const hint = list.includes("-----BEGIN")
      ? "expected DER, found PEM: convert it with openssl crl -outform DER"
      : errorText(error);
    throw new TlsFilesError(`${path}: ${hint}`);
  }
}
