// SPDX-License-Identifier: Apache-2.0

import { countOf, idOf, itemsOf, onlyValueIn, Tag, type Value } from "./der.ts";

export const RSA_PSS = "1.2.840.113549.1.1.10";
export const ED25519 = "1.3.101.112";
const MGF1 = "1.2.840.113549.1.1.8";

/** The hashes that Go accepts, with their sizes in bytes. */
const HASH_BYTES: ReadonlyMap<string, number> = new Map([
  ["SHA-256", 32],
  ["SHA-384", 48],
  ["SHA-512", 64],
]);

/** The IDs of each hash: with RSA, with ECDSA, and alone. */
const HASH_IDS = {
  MD5: ["1.2.840.113549.1.1.4"],
  "SHA-1": ["1.2.840.113549.1.1.5", "1.2.840.10045.4.1", "1.3.14.3.2.26"],
  "SHA-256": ["1.2.840.113549.1.1.11", "1.2.840.10045.4.3.2", "2.16.840.1.101.3.4.2.1"],
  "SHA-384": ["1.2.840.113549.1.1.12", "1.2.840.10045.4.3.3", "2.16.840.1.101.3.4.2.2"],
  "SHA-512": ["1.2.840.113549.1.1.13", "1.2.840.10045.4.3.4", "2.16.840.1.101.3.4.2.3"],
};

export interface SignatureAlgorithm {
  /** The name of its hash, or an ID if that is not known. */
  readonly hash: string;
  readonly isSecure: boolean;
  /** Go reads RSA-PSS only with one hash for message and mask, and a salt of that size. */
  readonly hasUnusualPss: boolean;
}

/** @throws {DerError} */
export function signatureAlgorithmOf(identifier: Value | undefined): SignatureAlgorithm {
  const [algorithm, parameters] = itemsOf(identifier);
  const id = idOf(algorithm);
  if (id === RSA_PSS) return pssOf(itemsOf(parameters));
  const hash = hashOf(id);
  return { hash, isSecure: id === ED25519 || HASH_BYTES.has(hash), hasUnusualPss: false };
}

/** Absent parameters mean SHA-1 (RFC 4055). */
function pssOf(parameters: readonly Value[]): SignatureAlgorithm {
  const [digest, mask, salt] = [0, 1, 2].map((number) => {
    const found = parameters.find(({ tag }) => tag === Tag.constructed + number);
    return found && onlyValueIn(found.content);
  });
  const hashIn = (value: Value | undefined): string =>
    value === undefined ? "SHA-1" : hashOf(idOf(itemsOf(value)[0]));
  const hash = hashIn(digest);
  const [maskFunction, maskDigest] = mask === undefined ? [] : itemsOf(mask);
  const isUsual =
    maskFunction !== undefined &&
    idOf(maskFunction) === MGF1 &&
    hashIn(maskDigest) === hash &&
    salt !== undefined &&
    countOf(salt) === HASH_BYTES.get(hash);
  return { hash, isSecure: HASH_BYTES.has(hash), hasUnusualPss: !isUsual };
}

function hashOf(id: string): string {
  return Object.entries(HASH_IDS).find(([, ids]) => ids.includes(id))?.[0] ?? id;
}
