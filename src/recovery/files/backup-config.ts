// SPDX-License-Identifier: Apache-2.0

/** Regular backups. */
export interface BackupConfig {
  readonly directory: string;
  readonly intervalMs: number;
  /** Number of files that are kept. */
  readonly keep: number;
  /** Runs in a shell for each new file; empty for none. */
  readonly command: string;
  /** The URL to which all files are uploaded; empty for none. */
  readonly bucket: string;
  /** Undefined without `--archive`. */
  readonly archiveIntervalMs: number | undefined;
  /** Public keys of age to which all files are encrypted; empty for no encryption. */
  readonly recipients: readonly string[];
}

/**
 * The number of backups that the volume must hold. Without a limit, space is meant to decide, and a
 * bucket keeps its own copies for as long as `--backup-keep` says.
 */
export function keptOnVolume({ keep, bucket }: BackupConfig): number {
  return Number.isFinite(keep) && bucket === "" ? keep : 1;
}
