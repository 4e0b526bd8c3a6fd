// SPDX-License-Identifier: Apache-2.0
// @module-tag monitoring
//
// The shipped alerts, the dashboard and `doctor` on real members, healthy and during incidents. `doctor`
// runs where the advertised URLs respond and where they time out, and its advice is followed.
//
// These findings have no incident, so their advice is not tried here:
//
//   a wrong clock                          all members share this machine's clock
//   a slow link, a member that is behind   they need a delay on the peer port, and have no remedy to run
//   different data on a member             its command is run for the alarm CORRUPT; the repair depends on the hashes
//   an endpoint that leads to no member    a removed member responds for only a second
//   history that is not compacted          the warning takes an hour, and 25 on etcd
//   a stale backup                         it takes a minute longer than the failure, which has incidents
//   etcd 3.5.0 to 3.5.4                    these releases are not built
//   several members claim to lead          only `top` has it, and is run for "a leader with a frozen disk"
//   findings of the severity info          they report no problem that could end

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, test, vi } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { findRclone } from "../../support/harness/s3-server.ts";
import { etcdxCommand, genuineCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { hasHelm, render } from "../helm/helm.ts";
import { doctorIncidents } from "./doctor-incidents.ts";
import { incidents, startBucket } from "./incidents.ts";
import { MonitoredCluster } from "./monitored-cluster.ts";
import type { DoctorFinding } from "./operator.ts";
import { HEALTHY, OVERLOAD_ALERTS, withoutOverload } from "./overload.ts";
import { JOB } from "./prometheus.ts";
import { rejoinIncident } from "./rejoin-incident.ts";
import { hasPrometheus, ROOT, rules } from "./rules.ts";

const alerting = [...incidents, rejoinIncident];
const YEAR_MS = 365 * 86_400_000;
const POLL = { interval: 500 };
const LOAD_CLIENTS = 4;
/** Saturated CPUs would be an incident themselves. */
const LOAD_PAUSE_MS = 20;
/** Longer than the longest `for` of a rule, and a range in it. */
const HEALTHY_SECONDS = 25;

/** The incidents whose finding outlasts its cause, so that only its command is run. */
const NOT_ENDED = {
  "a member that starts without its volume": "the finding covers the last day",
  "a member that gets little CPU time": "the finding covers the last two minutes",
  "a lost sector in the only copy of a value": "the finding covers the last day",
};

const canRun = orLeftOut(
  process.getuid?.() === 0 && hasPrometheus() && hasHelm() && findRclone() !== undefined,
  "incidents need root, prometheus, helm and rclone",
);

function serversOf(program: string, count: number) {
  const command = program === "etcd" ? genuineCommand() : etcdxCommand();
  if (command === undefined) throw new Error("run npm run interop:build");
  return Array.from({ length: count }, () => command);
}

function dashboardQueries(): string[] {
  const { panels } = JSON.parse(readFileSync(join(ROOT, "deploy/grafana-dashboard.json"), "utf8"));
  return panels
    .flatMap(({ targets }: { targets: unknown[] }) => targets)
    .map(({ expr }: { expr: string }) =>
      expr.replaceAll("$job", JOB).replaceAll("$__rate_interval", "1m"),
    );
}

/** Every feature that has an alert. */
async function allFeatures(): Promise<(at: number) => string[]> {
  const dir = tempDir();
  await startBucket();
  return (at) => [
    ...[`--backup-dir=${dir}/backups-${at}`, "--backup-to=s3://bucket/etcd", "--backup-keep=3"],
    ...["--backup-interval=8s", "--archive", "--archive-interval=4s", "--scrub-interval=10s"],
    ...["--prefix-quotas=prefix=/a/ bytes=1GiB", "--quota-reserve=5%"],
    `--audit-log=${dir}/audit-${at}.log`,
  ];
}

test("each alert has an incident", () => {
  // test/interop/observer/alerts.test.ts has those of an observer and a gap, and ../backup those of `etcdx backup`.
  const names = rules
    .map(({ alert }) => alert)
    .filter((name) => !/^Etcd(Observer|ArchiveGap|BackupBehind|BackupStopped)/.test(name));
  expect(new Set(alerting.flatMap(({ alerts = [] }) => alerts))).toEqual(new Set(names));
});

describe.runIf(canRun).each(["etcdx", "etcd"])("%s", { timeout: 300_000 }, (program) => {
  const isEtcd = program === "etcd";

  test("a healthy cluster under load fires no alert, and doctor finds no problem", async () => {
    const ca = await TestAuthority.create("ca", tempDir());
    const security = { ...(await ca.issue("member", { lifeMs: YEAR_MS })), caFile: ca.caFile };
    const monitored = await MonitoredCluster.start(serversOf(program, 3), rules, {
      security,
      args: ["--auto-compaction-mode=revision", "--auto-compaction-retention=1000"],
      ...(!isEtcd && { argsOf: await allFeatures() }),
    });
    const { cluster, prometheus } = monitored;
    for (let client = 0; client < LOAD_CLIENTS; client++) {
      const key = `/a/${client}`;
      monitored.repeat(async () => {
        await monitored.put(key);
        await cluster.ask(client % 3, (each) => each.unary(KVService.range, { key }));
        await delay(LOAD_PAUSE_MS);
      });
    }
    await prometheus.until(`min(count_over_time(up[1h])) > ${HEALTHY_SECONDS}`);
    const report = await monitored.operator.doctor();
    expect(withoutOverload(report), JSON.stringify(report)).toEqual(HEALTHY);
    expect(OVERLOAD_ALERTS).toEqual(expect.arrayContaining(await prometheus.fired()));
    for (const query of isEtcd ? [] : dashboardQueries()) {
      const values = (await prometheus.query(query)).map(({ value }) => Number(value[1]));
      expect(values.some(Number.isFinite), query).toBe(true);
    }
  });

  const possible = [...alerting, ...doctorIncidents].filter(({ onEtcd }) =>
    isEtcd ? onEtcd !== undefined : onEtcd !== "only",
  );
  test.each(possible)("$name", async ({ members, sideEffects = [], finding, ...incident }) => {
    const alerts = isEtcd && incident.onEtcd === "doctor only" ? [] : (incident.alerts ?? []);
    const { cause, follow, ...options } = await incident.setUp(isEtcd);
    expect(follow === undefined).toBe(incident.name in NOT_ENDED);
    const monitored = await MonitoredCluster.start(serversOf(program, members), rules, options);
    const { prometheus, operator } = monitored;
    await cause(monitored);
    await expect.poll(() => prometheus.fired(), POLL).toEqual(expect.arrayContaining([...alerts]));
    const isNamed = ({ severity, summary }: DoctorFinding) =>
      new RegExp(finding).test(`${severity} ${summary}`);
    const first = async (): Promise<DoctorFinding> => {
      const problems = await operator.problems();
      const found = problems.find(isNamed);
      if (found === undefined)
        throw new Error(`${operator.endpointsFlag}: ${JSON.stringify(problems)}`);
      return found;
    };

    for (const place of ["inside", "outside"] as const) {
      operator.moveTo(place);
      // Without an alert to wait for, the incident may not have shown yet.
      const mayWait = alerts.length === 0 && place === "inside";
      const { command } = await (mayWait ? vi.waitFor(first, { timeout: 60_000 }) : first());
      if (place === "inside" && incident.alerts !== undefined)
        expect
          .soft([...alerts, ...sideEffects, ...OVERLOAD_ALERTS])
          .toEqual(expect.arrayContaining(await prometheus.fired()));
      // A command for the member's machine is the same in both places.
      if (place === "outside" || command.startsWith("etcdx ctl")) {
        const { code, output } = await operator.run(command);
        expect(output, place).toMatch(new RegExp(incident.shows));
        // Only these commands show the fault by failing.
        if (!/^etcdx (top|ctl endpoint (health|status))/.test(command))
          expect(code, output).toBe(0);
      }
      if (incident.degrades) {
        const top = await operator.run(`etcdx top --once ${operator.endpointsFlag}`);
        expect(top.code, top.output).toBe(1);
      }
    }

    for (const command of incident.redirects ? ["doctor", "top --once"] : []) {
      const { output } = await operator.run(`etcdx ${command} ${operator.endpointsFlag}`);
      expect(output).toContain(`It redirects its clients (${incident.redirects}).`);
    }

    if (follow === undefined) return;
    await follow(monitored);
    await expect.poll(async () => (await operator.problems()).filter(isNamed)).toEqual([]);
  });
});

test.runIf(canRun)(
  "the chart's alerts end with a restart, and fire without any target",
  async () => {
    const of = await render({
      podMonitor: { enabled: true },
      prometheusRule: { enabled: true, job: JOB },
    });
    const chartRules = of("PrometheusRule")[0].spec.groups[0].rules;
    const { cluster, prometheus } = await MonitoredCluster.start(serversOf("etcdx", 1), chartRules);
    const fires = (...names: string[]) =>
      expect.poll(() => prometheus.firing(), POLL).toEqual(names);
    await cluster.kill(0);
    await fires("EtcdMemberDown", "EtcdQuorumLost");
    await cluster.run(0);
    await fires();
    prometheus.scrape([]);
    await fires("EtcdTargetsMissing");
  },
);
