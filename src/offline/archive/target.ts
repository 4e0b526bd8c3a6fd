// SPDX-License-Identifier: Apache-2.0

/** The point to which an archive is replayed. */
export type Target =
  /** The state right after the entry that created this revision. */
  | { readonly kind: "revision"; readonly revision: number }
  | { readonly kind: "time"; readonly unixMs: number }
  | { readonly kind: "latest" };

export interface ArchiveSource {
  /** A backup directory, as the user wrote it. */
  readonly directory: string;
  readonly target: Target;
  /** Private keys of age. */
  readonly identities: readonly string[];
}

export function targetText(target: Target): string {
  if (target.kind === "latest") return "the end of the archive";
  return target.kind === "time"
    ? new Date(target.unixMs).toISOString()
    : `revision ${target.revision}`;
}

export function pointText({ revision, unixMs }: { revision: number; unixMs: number }): string {
  return `revision ${revision} (${new Date(unixMs).toISOString()})`;
}
