// SPDX-License-Identifier: Apache-2.0

/** Failed offline work: the message has the file, the cause and the remedy. */
export class OfflineError extends Error {
  override readonly name = "OfflineError";
}

/** A bucket could not be read, which says nothing about its files. */
export class BucketFailure extends OfflineError {}

/** The bytes of a backup or segment are not those that were written. */
export class CorruptFile extends OfflineError {}
