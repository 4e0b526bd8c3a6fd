// SPDX-License-Identifier: Apache-2.0

import type { DiskFile } from "../../base/contracts/disk.ts";
import { checkDerivedTables } from "../../convert/index.ts";
import { CorruptionError, type LmdbFile } from "../../core/backend/index.ts";
import { type Findings, REMEDY_RESTORE, remedyFor } from "../finding.ts";

/** Compares our store's derived tables with its rows, up to the first difference, and with its leases. */
export function checkIndex(
  { file, rows }: { readonly file: DiskFile; readonly rows: LmdbFile },
  leases: ReadonlySet<bigint>,
  findings: Findings,
): void {
  try {
    checkDerivedTables(file);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    findings.error(file.path, error.message, remedyFor(error));
    return;
  }
  let previous: bigint | undefined;
  rows.each("leaseKeys", (key) => {
    const lease = Buffer.from(key).readBigInt64BE();
    if (lease !== previous && !leases.has(lease)) {
      const problem = `keys refer to lease ${BigInt.asUintN(64, lease).toString(16)}, which is missing`;
      findings.error(file.path, problem, REMEDY_RESTORE);
    }
    previous = lease;
    return undefined;
  });
}
