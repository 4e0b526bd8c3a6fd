// SPDX-License-Identifier: Apache-2.0
//
// Verifies a certificate chain by the rules of Go's `x509.Verify`. The invariants are in ADR 25.

import type { X509Certificate } from "node:crypto";
import { errorText } from "../../base/error-text.ts";
import {
  datesProblem,
  formProblem,
  isSameSubject,
  issuerProblem,
  ofAuthority,
  type Path,
  pathProblem,
  type Side,
} from "./certificate-path.ts";
import { hasInexactName, mayEscapeExclusion } from "./excluded-wildcards.ts";

export const UNKNOWN_CA = "is signed by an unknown CA";

const CERTIFICATES_MAX = 32;
const CERTIFICATE_BYTES_MAX = 64 * 1024;
/** As in Go. */
const SIGNATURE_CHECKS_MAX = 100;
const ACCEPTED_MAX = 10_000;

export interface Handshake {
  /** A resumed session has only the first certificate of its chain. */
  readonly isResumed?: boolean;
  readonly nowMs?: number;
}

interface Accepted {
  /** The fingerprints of the other certificates that were presented. */
  readonly others: string;
  /** When all certificates of the path are valid. */
  readonly fromMs: number;
  readonly toMs: number;
}

/** The certificates that a peer has sent, from `getPeerX509Certificate`. */
export function presentedWith(first: X509Certificate | undefined): X509Certificate[] {
  const chain: X509Certificate[] = [];
  for (let next = first; next !== undefined; next = next.issuerCertificate) chain.push(next);
  return chain;
}

/** Verifies the chains of clients or of servers against one set of trusted certificates. */
export class ChainVerifier {
  readonly #side: Side;
  readonly #readTrusted: () => Path;
  #trusted: Path | undefined;
  /** By the fingerprint of the first certificate, the least recently used first. */
  readonly #accepted = new Map<string, Accepted>();

  /** @param readTrusted called when the first chain is verified */
  constructor(side: Side, readTrusted: () => Path) {
    this.#side = side;
    this.#readTrusted = readTrusted;
  }

  /** Undefined if the chain is accepted, else a phrase that continues "the certificate …". */
  problem(presented: Path, handshake: Handshake = {}): string | undefined {
    const { isResumed = false, nowMs = Date.now() } = handshake;
    const [leaf] = presented;
    if (leaf === undefined) return "is missing";
    if (presented.length > CERTIFICATES_MAX) {
      return `has a chain of more than ${CERTIFICATES_MAX} certificates`;
    }
    if (presented.some(({ raw }) => raw.length > CERTIFICATE_BYTES_MAX)) {
      return `or one of its CAs is larger than ${CERTIFICATE_BYTES_MAX} bytes`;
    }
    const distinct = new Map(presented.map((each) => [each.fingerprint256, each]));
    const rest = [...distinct.values()].slice(1);
    const others = [...distinct.keys()].slice(1).join();
    const known = this.#accepted.get(leaf.fingerprint256);
    const isCurrent = known !== undefined && known.fromMs <= nowMs && nowMs <= known.toMs;
    if (isCurrent && (isResumed || known.others === others))
      return this.#remember(leaf.fingerprint256, known);
    try {
      const found = datesProblem(leaf, nowMs) ?? this.#findPath(leaf, rest, nowMs);
      if (typeof found === "string") return found;
      const fromMs = Math.max(...found.map(({ validFrom }) => Date.parse(validFrom)));
      const toMs = Math.min(...found.map(({ validTo }) => Date.parse(validTo)));
      return this.#remember(leaf.fingerprint256, { others, fromMs, toMs });
    } catch (error) {
      return `cannot be verified: ${errorText(error)}`;
    }
  }

  /**
   * The problem of a chain that OpenSSL has accepted. OpenSSL lets a wildcard stand for a name that a
   * CA excludes, so a chain in which that may happen gets the verdict of `problem`.
   */
  problemDespiteOpenSsl(presented: Path, handshake: Handshake = {}): string | undefined {
    const [leaf, ...rest] = presented;
    if (leaf === undefined || !hasInexactName(leaf.subjectAltName)) return undefined;
    // OpenSSL also resumes a session that we rejected, and then the CAs are not presented again.
    const key = `wildcard ${leaf.fingerprint256}`;
    this.#trusted ??= this.#readTrusted();
    const isDoubtful = handshake.isResumed
      ? !this.#accepted.has(key)
      : mayEscapeExclusion(leaf, [...rest, ...this.#trusted]);
    const problem = isDoubtful ? this.problem(presented, handshake) : undefined;
    return problem ?? this.#remember(key, { others: "", fromMs: 0, toMs: 0 });
  }

  #remember(key: string, accepted: Accepted): undefined {
    this.#accepted.delete(key);
    const [oldest = ""] = this.#accepted.keys();
    if (this.#accepted.size >= ACCEPTED_MAX) this.#accepted.delete(oldest);
    this.#accepted.set(key, accepted);
  }

  /** A valid path, or the problem of the first one that was tried. */
  #findPath(leaf: X509Certificate, others: Path, nowMs: number): Path | string {
    this.#trusted ??= this.#readTrusted();
    const isTrusted = this.#trusted.some(({ raw }) => raw.equals(leaf.raw));
    const obstacles: string[] = [];
    const paths = isTrusted ? [[leaf]] : signedPaths(leaf, others, this.#trusted, obstacles);
    let first: string | undefined;
    for (const path of paths) {
      const problem = orMalformed(
        () => pathProblem(path, this.#side, nowMs) ?? formProblem(path, others),
      );
      if (problem === undefined) return path;
      first ??= problem;
    }
    return first ?? obstacles[0] ?? UNKNOWN_CA;
  }
}

/** A malformed certificate only rules out the paths that contain it. */
function orMalformed(check: () => string | undefined): string | undefined {
  try {
    return check();
  } catch (error) {
    return `or one of its CAs is malformed: ${errorText(error)}`;
  }
}

function namesAsIssuer(child: X509Certificate, issuer: X509Certificate): boolean {
  return child.issuer === issuer.subject || child.checkIssued(issuer);
}

/** The leaf, and the certificates that its issuers' names lead to. No other can be in a path. */
function namedFrom(leaf: X509Certificate, others: Path): ReadonlySet<X509Certificate> {
  const named = new Set([leaf]);
  for (const child of named) {
    for (const other of others)
      if (!named.has(other) && namesAsIssuer(child, other)) named.add(other);
  }
  return named;
}

/**
 * The paths to `leaf` in which each certificate is signed by the next, a CA. They grow from the
 * trusted certificates, so that a stranger cannot choose a key that is slow to verify with.
 * @param obstacles receives the reasons why signed paths were not continued
 */
function* signedPaths(
  leaf: X509Certificate,
  others: Path,
  trusted: Path,
  obstacles: string[],
): Generator<Path> {
  let checks = 0;
  const candidates = namedFrom(leaf, others);
  // Breadth first: the loop also visits the paths that it appends.
  const open = trusted.map((issuer) => ({ issuer, path: [issuer] }));
  for (const { issuer, path } of open) {
    for (const child of candidates) {
      const isInPath = path.some(({ raw }) => raw.equals(child.raw));
      if (isInPath || !namesAsIssuer(child, issuer)) continue;
      if (++checks > SIGNATURE_CHECKS_MAX) {
        throw new Error(`its chain needs more than ${SIGNATURE_CHECKS_MAX} signature checks`);
      }
      let isStep = false;
      const obstacle = orMalformed(() => {
        if (!child.verify(issuer.publicKey)) return undefined;
        const problem = issuerProblem(issuer, path.length === 1);
        if (problem !== undefined) return ofAuthority(issuer, problem);
        isStep = child === leaf || !path.some((above) => isSameSubject(above, child));
        return undefined;
      });
      if (obstacle !== undefined) obstacles.push(obstacle);
      if (!isStep) continue;
      if (child === leaf) yield [leaf, ...path];
      else open.push({ issuer: child, path: [child, ...path] });
    }
  }
}
