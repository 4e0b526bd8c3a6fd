// SPDX-License-Identifier: Apache-2.0

/** Clients that check a guarantee throughout the faults. One violation fails a seed, whatever etcd did. */
export interface Check {
  start(): void;
  /** Call this when the cluster has recovered. Returns the violations. */
  finish(): Promise<string[]>;
}
