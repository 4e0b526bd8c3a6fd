// SPDX-License-Identifier: Apache-2.0
//
// Kubernetes deletes a pod, or an object with finalizers, by first writing it again with a
// `deletionTimestamp`. If a quota rejected that put, the objects that fill it could not be deleted.

import { WireError, WireReader } from "../../base/wire-reader.ts";

const PROTOBUF = Buffer.from("k8s\0");
const ENCRYPTED = Buffer.from("k8s:enc:");
const JSON_FIELD = Buffer.from('"deletionTimestamp":"');
/** The tags of `Unknown.raw`, of an object's `metadata`, and of its `deletionTimestamp`. */
const TIMESTAMP_PATH = [0x12, 0x0a, 0x4a];

/** True if the value is an object that is being deleted, or is encrypted so that it might be. */
export function mayBeDeletion(bytes: Uint8Array): boolean {
  const value = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const startsWith = (prefix: Buffer): boolean => prefix.equals(value.subarray(0, prefix.length));
  if (startsWith(ENCRYPTED)) return true;
  if (!startsWith(PROTOBUF)) return value.includes(JSON_FIELD);
  try {
    return hasField(new WireReader(value, PROTOBUF.length), TIMESTAMP_PATH);
  } catch (error) {
    if (error instanceof WireError) return false;
    throw error;
  }
}

function hasField(reader: WireReader, [wanted, ...rest]: readonly number[]): boolean {
  while (reader.position < reader.end) {
    const tag = reader.tag();
    if (tag === wanted) return rest.length === 0 || hasField(reader.nested(), rest);
    reader.skip(tag);
  }
  return false;
}
