// SPDX-License-Identifier: Apache-2.0

import { systemErrorText } from "../../base/system-error.ts";
import { AuditFile, AuditLog, Auditor } from "../audit/index.ts";
import type { MemberBase } from "./base.ts";
import type { Logins } from "./logins.ts";

const CALLER = "assembly/audit.ts";

/** Opens the audit log, if there is one. It closes after the member has failed its last requests. */
export function buildAuditor(base: MemberBase, { access }: Logins): Auditor | undefined {
  const { member, engines, metrics, clock, timers, logger, cleanup } = base;
  const config = base.config.audit;
  if (config === undefined) return undefined;
  const file = new AuditFile(config, (error) => {
    const fields = { error: systemErrorText(error) };
    logger.log("warn", CALLER, "failed to delete a rotated audit log", fields);
  });
  const { memberId, store } = member.loop;
  const log = new AuditLog({ file, memberId, clock, timers, logger });
  cleanup.add(() => log.close());
  const isUser = (name: string): boolean =>
    engines.auth.passwordOf(name) !== "authFailed" && engines.auth.isEnabled;
  const auditor = new Auditor({ config, log, access, store, isUser });
  metrics.collect("etcdx_audit_records_total", () => log.recorded);
  metrics.collect("etcdx_audit_dropped_records_total", () => log.dropped);
  metrics.collect("etcdx_audit_rejected_requests_total", () => auditor.rejected);
  metrics.collect("etcdx_audit_failing", () => Number(log.isFailing));
  return auditor;
}
