// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readMetric } from "../../support/harness/metrics.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { type StartedMember, startMember } from "../flags/started-member.ts";

type Line = Record<string, unknown>;

export interface AuditedMember extends StartedMember {
  readonly file: string;
  /** Stops the member, and returns the records of its requests. */
  records(): Promise<Line[]>;
  metric(name: string): Promise<number>;
}

export function linesOf(file: string): Line[] {
  return readFileSync(file, "utf8")
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line));
}

export async function startAudited(...flags: readonly string[]): Promise<AuditedMember> {
  const file = join(tempDir(), "audit.log");
  const member = await startMember(`--audit-log=${file}`, "--bcrypt-cost=4", ...flags);
  return {
    ...member,
    file,
    records: async () => {
      await member.stop();
      return linesOf(file).filter(({ op }) => !String(op).startsWith("audit."));
    },
    metric: (name) => readMetric(member.clientUrl, `etcdx_audit_${name}`),
  };
}
