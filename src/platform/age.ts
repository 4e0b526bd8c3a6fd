// SPDX-License-Identifier: Apache-2.0
//
// Encryption in the format of age, for worker threads: the cipher runs in JavaScript.

import { Decrypter, Encrypter } from "age-encryption";

type Chunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

export async function* encrypted(
  chunks: Chunks,
  recipients: readonly string[],
): AsyncGenerator<Uint8Array> {
  const encrypter = new Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  yield* await encrypter.encrypt(ReadableStream.from(chunks));
}

export async function* decrypted(
  chunks: Chunks,
  identities: readonly string[],
): AsyncGenerator<Uint8Array> {
  const decrypter = new Decrypter();
  for (const identity of identities) decrypter.addIdentity(identity);
  yield* await decrypter.decrypt(ReadableStream.from(chunks));
}

export function isWrongIdentity(error: unknown): boolean {
  return error instanceof Error && error.message.startsWith("no identity matched");
}
