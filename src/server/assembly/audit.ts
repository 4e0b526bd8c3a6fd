// SPDX-License-Identifier: Apache-2.0

import { unlessUnreadable } from "../../core/backend/index.ts";
import { AuditLog, Auditor } from "../audit/index.ts";
import type { MemberBase } from "./base.ts";
import type { Logins } from "./logins.ts";

/** Starts the audit log, if there is one. It closes after the member has failed its last requests. */
export function buildAuditor(base: MemberBase, { access }: Logins): Auditor | undefined {
  const { member, engines, metrics, clock, timers, logger, cleanup } = base;
  const config = base.config.audit;
  const file = base.auditWriter;
  if (config === undefined || file === undefined) return undefined;
  const { memberId, store } = member.loop;
  const log = new AuditLog({
    file,
    memberId,
    readPrefixes: config.readPrefixes,
    clock,
    timers,
    logger,
  });
  cleanup.add(() => log.close());
  const isUser = (name: string): boolean =>
    engines.auth.isEnabled && unlessUnreadable(() => engines.auth.users.get(name)) !== undefined;
  const auditor = new Auditor({ config, log, access, store, isUser });
  metrics.collect("etcdx_audit_records_total", () => log.recorded);
  metrics.collect("etcdx_audit_dropped_records_total", () => log.dropped);
  metrics.collect("etcdx_audit_rejected_requests_total", () => auditor.rejected);
  metrics.collect("etcdx_audit_failing", () => Number(log.isFailing));
  return auditor;
}
