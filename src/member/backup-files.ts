// SPDX-License-Identifier: Apache-2.0

const NAME =
  /^etcd-(\d{4}-\d\d-\d\dT)(\d\d)(\d\d)(\d\d)Z(?:\.db|-([0-9a-f]+)-(\d+)-(\d+)-(\d+)\.db(?:\.age)?)$/;

export const ENCRYPTED_SUFFIX = ".age";

/** What the name of an encrypted backup says, so that it can be chosen without a key. */
export interface BackupPosition {
  readonly clusterId: bigint;
  readonly term: number;
  readonly index: number;
  readonly revision: number;
}

/** The file of a backup that was begun at this time, such as `etcd-2027-01-31T235959Z.db`. */
export function backupName(unixMs: number): string {
  const time = new Date(unixMs).toISOString().slice(0, 19).replaceAll(":", "");
  return `etcd-${time}Z.db`;
}

export function encryptedBackupName(unixMs: number, position: BackupPosition): string {
  const { clusterId, term, index, revision } = position;
  const suffix = `-${clusterId.toString(16)}-${term}-${index}-${revision}.db${ENCRYPTED_SUFFIX}`;
  return backupName(unixMs).replace(/\.db$/, suffix);
}

/** Undefined unless this is the name of an encrypted backup, or of its decrypted copy. */
export function positionInName(name: string): BackupPosition | undefined {
  const [cluster, ...numbers] = NAME.exec(name)?.slice(5) ?? [];
  if (cluster === undefined) return undefined;
  const [term = 0, index = 0, revision = 0] = numbers.map(Number);
  return { clusterId: BigInt(`0x${cluster}`), term, index, revision };
}

export function isEncrypted(path: string): boolean {
  return path.endsWith(ENCRYPTED_SUFFIX);
}

/** When a backup was begun, by the name of its file; undefined for other files. */
export function backupTime(name: string): number | undefined {
  const parts = NAME.exec(name);
  if (parts === null) return undefined;
  const [, day, hours, minutes, seconds] = parts;
  const unixMs = Date.parse(`${day}${hours}:${minutes}:${seconds}Z`);
  return Number.isNaN(unixMs) ? undefined : unixMs;
}

/** The backups among the files of a directory, the newest first. */
export function backupsAmong(names: readonly string[]): readonly string[] {
  return names
    .filter((name) => backupTime(name) !== undefined)
    .sort()
    .reverse();
}
