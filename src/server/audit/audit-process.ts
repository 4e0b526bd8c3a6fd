// SPDX-License-Identifier: Apache-2.0
//
// The process that writes and rotates the audit log.

import { serveParentProcess } from "../../platform/worker-process.ts";
import { AuditFile, type AuditFileConfig } from "./audit-file.ts";

export type AuditCalls = Pick<AuditFile, "check" | "append">;

export interface AuditParent {
  undeleted(reason: string): void;
}

serveParentProcess<AuditFileConfig, AuditParent>((config, parent): AuditCalls => {
  const file = new AuditFile(config, (reason) => parent.notify("undeleted", reason));
  return { check: () => file.check(), append: (lines) => file.append(lines) };
});
