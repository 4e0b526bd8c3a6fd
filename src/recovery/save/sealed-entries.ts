// SPDX-License-Identifier: Apache-2.0
//
// With recipients, `etcdx backup` encrypts the transactions in its WAL, with keys that it forgets (ADR 112).
//
// The WAL keeps hundreds of megabytes of old values, and the command has no private key of age. But it
// must read an entry until that is archived, also after a crash. So the file `key` beside the WAL has
// one key, and each next key is the hash of the one before. New entries are *sealed* with the next key.
//
// For example, the file has key 4, which sealed the entries up to 100, and later ones are sealed with
// key 5. Once entry 100 is archived, the file gets key 5, and nobody can read the entries up to 100.

import { createCipheriv, createDecipheriv, createHash, randomBytes } from "node:crypto";
import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { readSmallFile, writeSmallFile } from "../../base/small-file.ts";
import { fingerprintOf, isRecordedTerm } from "../../core/archive/index.ts";
import type { Entry } from "../../core/raft/index.ts";

const FORMAT = 1;
const NAME = "key";
const CIPHER = "aes-256-gcm";
const KEY_BYTES = 32;
/** No request begins with this byte, which is an invalid tag of protobuf. */
const SEALED = 0x07;
/** After that byte: the fingerprint, the key's number, the nonce, the tag, and the encrypted data. */
const [FINGERPRINT_AT, NUMBER_AT, NONCE_AT, TAG_AT, DATA_AT] = [1, 5, 9, 21, 37];

export interface WalKey {
  readonly number: number;
  readonly secret: Buffer;
}

export interface KeyFile {
  readonly key: WalKey;
  /** False once the log has been written without recipients, so that it may have plain values. */
  readonly isSealing: boolean;
  /** The last revision when the file was written, whose own entry may no longer be readable. */
  readonly last: { readonly revision: number; readonly digest: Uint8Array };
}

export function firstKey(): WalKey {
  return { number: 0, secret: randomBytes(KEY_BYTES) };
}

export function nextKey({ number, secret }: WalKey): WalKey {
  return { number: number + 1, secret: createHash("sha256").update(secret).digest() };
}

/** Undefined if the file is missing or damaged. Unarchived entries then become a gap. */
export function readKeyFile(disk: Disk, walDirectory: string): KeyFile | undefined {
  const path = join(walDirectory, NAME);
  if (disk.stat(path) === undefined) return undefined;
  const text = readSmallFile(disk, path);
  try {
    const { format, number, secret, isSealing, revision, digest } = JSON.parse(text);
    if (format !== FORMAT) return undefined;
    const key = { number, secret: Buffer.from(secret, "hex") };
    return { key, isSealing, last: { revision, digest: Buffer.from(digest, "hex") } };
  } catch {
    return undefined;
  }
}

export function writeKeyFile(disk: Disk, walDirectory: string, { key, isSealing, last }: KeyFile) {
  const [secret, digest] = [key.secret, last.digest].map((each) =>
    Buffer.from(each).toString("hex"),
  );
  const row = {
    format: FORMAT,
    number: key.number,
    secret,
    isSealing,
    revision: last.revision,
    digest,
  };
  writeSmallFile(disk, join(walDirectory, NAME), JSON.stringify(row));
}

export function isSealed({ term, data }: Entry): boolean {
  return isRecordedTerm(term) && data[0] === SEALED;
}

export function sealed(entry: Entry, { number, secret }: WalKey): Entry {
  const head = Buffer.alloc(NONCE_AT, SEALED);
  head.writeUInt32LE(fingerprintOf(entry), FINGERPRINT_AT);
  head.writeUInt32LE(number, NUMBER_AT);
  const nonce = randomBytes(TAG_AT - NONCE_AT);
  const cipher = createCipheriv(CIPHER, secret, nonce);
  const body = [cipher.update(entry.data), cipher.final()];
  return { ...entry, data: Buffer.concat([head, nonce, cipher.getAuthTag(), ...body]) };
}

/** The entry as it was before it was sealed; undefined if its key is forgotten. */
export function unsealed(entry: Entry, key: WalKey | undefined): Entry | undefined {
  if (!isSealed(entry)) return entry;
  const bytes = bufferOf(entry);
  const number = bytes.readUInt32LE(NUMBER_AT);
  const own = key?.number === number ? key : key && nextKey(key);
  if (own?.number !== number) return undefined;
  try {
    const decipher = createDecipheriv(CIPHER, own.secret, bytes.subarray(NONCE_AT, TAG_AT));
    const data = decipher
      .setAuthTag(bytes.subarray(TAG_AT, DATA_AT))
      .update(bytes.subarray(DATA_AT));
    decipher.final();
    return { ...entry, data };
  } catch {
    // The key has replaced a lost one.
    return undefined;
  }
}

/** The fingerprint of an entry in a WAL. It needs no key. */
export function storedFingerprint(entry: Entry): number {
  return isSealed(entry) ? bufferOf(entry).readUInt32LE(FINGERPRINT_AT) : fingerprintOf(entry);
}

function bufferOf({ data }: Entry): Buffer {
  return Buffer.from(data.buffer, data.byteOffset, data.length);
}
