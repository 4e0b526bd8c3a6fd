// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../../../src/api/gen/etcdserverpb.ts";
import { Client } from "../../../../src/client/index.ts";

/** Sequences that terminals would interpret. */
export const ODD_SEQUENCES = ["\x1b[31m", "\x1b]0;x\x07", "\x1b[2J", "\u009b", "\u202e"];
export const ODD_NAMES: readonly Uint8Array[] = [
  ...[...ODD_SEQUENCES, "a\nb\r\nc", "日本語"].map((name) => Buffer.from(name)),
  Uint8Array.of(0xff, 0x80),
];

const KEYS_PER_TRANSACTION = 125;
const MANY_KEYS = 100_000;
const FOLDERS = 250;
const KEYS_PER_FOLDER = 200;

/** Writes keys with unusual names, and many others. */
export async function writeKeys(endpoints: readonly string[]): Promise<void> {
  const client = new Client({ endpoints });
  const odd = ODD_NAMES.map((name) => Buffer.concat([Buffer.from("odd/"), name]));
  const many = Array.from({ length: MANY_KEYS }, (_, at) => `many/key-${padded(at, 6)}`);
  const folders = Array.from({ length: FOLDERS * KEYS_PER_FOLDER }, (_, at) => {
    return `folders/f${padded(Math.floor(at / KEYS_PER_FOLDER), 3)}/${at}`;
  });
  const keys = [...odd, ...[...many, ...folders].map((key) => Buffer.from(key))];
  for (let at = 0; at < keys.length; at += KEYS_PER_TRANSACTION) {
    const success = keys
      .slice(at, at + KEYS_PER_TRANSACTION)
      .map((key) => ({ requestPut: { key, value: Buffer.from("v") } }));
    await client.call(KVService.txn, { success });
  }
  await client.call(KVService.put, { key: Buffer.from("greeting"), value: Buffer.from("hello") });
  client.close();
}

function padded(number: number, digits: number): string {
  return String(number).padStart(digits, "0");
}
