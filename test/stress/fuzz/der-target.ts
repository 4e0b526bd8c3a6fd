// SPDX-License-Identifier: Apache-2.0
// Certificates and revocation lists with one changed value. A reader must return or throw its own
// error, and must agree with OpenSSL about a certificate that both accept.

import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { parseFields } from "../../../src/platform/tls/certificate-fields.ts";
import { isWellFormed } from "../../../src/platform/tls/certificate-syntax.ts";
import { DerError, Tag, type Value, valuesIn } from "../../../src/platform/tls/der.ts";
import { RevocationList } from "../../../src/server/tls/revocation-list.ts";
import { der, revocationListOf } from "../../support/harness/certificates.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { mutate, pick } from "./mutate.ts";
import type { FuzzTarget } from "./target.ts";

const TAGS = Object.values(Tag);

function valuesOrNone(bytes: Buffer): Value[] {
  try {
    return valuesIn(bytes);
  } catch {
    return [];
  }
}

/** Changes one value at any depth, and keeps the lengths around it right, so that readers reach it. */
function changed(bytes: Buffer, random: SeededRandom): Uint8Array {
  const values = valuesOrNone(bytes);
  if (values.length === 0 || random.chance(5)) return mutate(bytes, random);
  // Larger values have more fields.
  const [one, other] = [pick(random, values), pick(random, values)];
  const chosen = one.content.length > other.content.length ? one : other;
  const encoded = values.map((value) => {
    const same = der(value.tag, value.content);
    if (value !== chosen) return same;
    if (random.chance(3)) return random.chance(50) ? Buffer.of() : Buffer.concat([same, same]);
    if (random.chance(3)) return der(pick(random, TAGS), value.content);
    return der(value.tag, changed(value.content, random));
  });
  return Buffer.concat(encoded);
}

export class DerTarget implements FuzzTarget {
  readonly name = "der";
  /** Of real CAs, with many kinds of names, keys and extensions. */
  readonly #certificates = rootCertificates.map((pem) => new X509Certificate(pem).raw);

  input(random: SeededRandom): Uint8Array {
    if (random.chance(75)) return changed(pick(random, this.#certificates), random);
    const serials = Array.from({ length: random.intBelow(9) }, () =>
      random.bytes(1 + random.intBelow(20)),
    );
    return changed(revocationListOf(serials), random);
  }

  check(input: Uint8Array): void {
    const bytes = Buffer.from(input);
    unless(SyntaxError, () => new RevocationList(bytes))?.has("01");
    const fields = unless(DerError, () => parseFields(bytes));
    if (!isWellFormed(bytes) || fields === undefined) return;
    const theirs = unless(Error, () => new X509Certificate(bytes));
    if (theirs === undefined) return;
    // As in Go, the other kinds of names are not parsed.
    const isParsed = fields.names.every(({ kind }) => kind !== "other");
    if (isParsed && fields.names.length > 0 && theirs.subjectAltName === undefined) {
      throw new Error("names that OpenSSL does not see");
    }
    if (theirs.ca && fields.isVersion3 && !fields.isCa) throw new Error("a CA only for OpenSSL");
  }

  async finish(): Promise<void> {}
}

/** Undefined if `read` throws an error of this kind. */
function unless<T>(kind: new () => Error, read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof kind) return undefined;
    throw error;
  }
}
