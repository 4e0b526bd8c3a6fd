// SPDX-License-Identifier: Apache-2.0

/** What pod 0 knows when its data directory is empty. */
export interface CreationView {
  /** The token of the cluster that this installation has created or found. */
  readonly created: string | undefined;
  /** The tokens of the directories that earlier attempts left on the volume. */
  readonly staged: readonly string[];
  /** The highest ordinal that has a data volume, plus one. */
  readonly volumes: number;
  /** Whether there are backups that an empty cluster would hide. */
  readonly hasBackups: boolean;
  readonly snapshot: "none" | "missing" | "present";
}

export type CreationStep =
  /** Build a directory under a new token, and record the token unless another is recorded. */
  | { readonly kind: "create" }
  /** Make the recorded directory the data directory. */
  | { readonly kind: "activate"; readonly token: string }
  /** Start the server without data: it rejoins, or waits. */
  | { readonly kind: "join"; readonly reason: string }
  | { readonly kind: "wait"; readonly reason: string };

export function creationStep(view: CreationView): CreationStep {
  const { created, staged, volumes, hasBackups, snapshot } = view;
  if (created !== undefined) {
    if (staged.includes(created)) return { kind: "activate", token: created };
    return { kind: "join", reason: "this release has a cluster already" };
  }
  if (volumes > 1) {
    return { kind: "join", reason: "other pods have data volumes from an earlier installation" };
  }
  if (snapshot === "missing") {
    return { kind: "wait", reason: "the snapshot to restore does not exist: copy it to this pod" };
  }
  if (snapshot === "none" && hasBackups) {
    const reason =
      "the backup volume or the bucket has backups of an earlier cluster: set restore.from or " +
      "restore.snapshot, or restore.ignoreBackups to create an empty cluster";
    return { kind: "wait", reason };
  }
  return { kind: "create" };
}
