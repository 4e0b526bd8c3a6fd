// SPDX-License-Identifier: Apache-2.0
//
// A real Prometheus scrapes three members. The rules have no `for`, so a condition that is true fires.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { stringify } from "yaml";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { hasPrometheus, ROOT, rules } from "./rules.ts";

const YEAR_MS = 365 * 86_400_000;
/** These report the machine that runs the test, which may well be busy or full. */
const OF_MACHINE = /SlowFsync|Stalled|EventLoopDelay|FrequentElections|DiskNearlyFull/;
/** These have a series only during the fault. */
const OF_FAULT = [
  "etcd_debugging_server_alarms",
  "etcdx_corruption_detected_seconds",
  "etcdx_member_silent_seconds",
];

type Query = (expr: string) => Promise<{ readonly metric: Readonly<Record<string, string>> }[]>;

async function startPrometheus(dir: string, targets: readonly string[]): Promise<Query> {
  const immediate = rules.map(({ alert, expr, annotations }) => ({ alert, expr, annotations }));
  writeFileSync(
    join(dir, "rules.yml"),
    stringify({ groups: [{ name: "etcdx", rules: immediate }] }),
  );
  const config = {
    global: { scrape_interval: "1s", evaluation_interval: "1s" },
    rule_files: ["rules.yml"],
    scrape_configs: [{ job_name: "etcd", static_configs: [{ targets }] }],
  };
  writeFileSync(join(dir, "prometheus.yml"), stringify(config));
  const address = `127.0.0.1:${await freePort()}`;
  const flags = [
    "--config.file=prometheus.yml",
    "--storage.tsdb.path=tsdb",
    `--web.listen-address=${address}`,
  ];
  const child = spawn("prometheus", flags, { cwd: dir, stdio: "ignore" });
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await closed;
  });
  return async (query) => {
    const response = await fetch(
      `http://${address}/api/v1/query?${new URLSearchParams({ query })}`,
    );
    if (!response.ok) throw new Error(`${query}: ${await response.text()}`);
    return JSON.parse(await response.text()).data.result;
  };
}

function dashboardQueries(): string[] {
  const { panels } = JSON.parse(readFileSync(join(ROOT, "deploy/grafana-dashboard.json"), "utf8"));
  return panels
    .flatMap(({ targets }: { targets: unknown[] }) => targets)
    .map(({ expr }: { expr: string }) =>
      expr.replaceAll("$job", "etcd").replaceAll("$__rate_interval", "1m"),
    );
}

test.runIf(orLeftOut(hasPrometheus(), "prometheus is missing"))(
  "every query has data, a healthy cluster fires no alert, and killing two members fires the quorum alert",
  { timeout: 240_000 },
  async () => {
    const dir = tempDir();
    const ca = await TestAuthority.create("ca", dir);
    const security = { ...(await ca.issue("member", { lifeMs: YEAR_MS })), caFile: ca.caFile };
    const targets = await Promise.all([0, 1, 2].map(async () => `127.0.0.1:${await freePort()}`));
    const argsOf = (at: number) => [
      `--listen-metrics-urls=http://${targets[at]}`,
      `--backup-dir=${join(dir, `backups-${at}`)}`,
      "--backup-interval=5s",
      "--prefix-quotas=prefix=a bytes=100MiB",
      `--audit-log=${join(dir, `audit-${at}.log`)}`,
    ];
    const query = await startPrometheus(dir, targets);
    const etcdx = etcdxCommand();
    const cluster = await TestCluster.start([etcdx, etcdx, etcdx], dir, { security, argsOf });
    onTestFinished(() => cluster.dispose());

    const panels = dashboardQueries();
    const metrics = [...panels, ...rules.map(({ expr }) => expr)]
      .join()
      .match(/\b(etcdx?|process|grpc_server)_\w+/g);
    const queries = [...panels, ...new Set(metrics)].filter((expr) => !OF_FAULT.includes(expr));
    const withoutData = async (): Promise<string[]> => {
      await cluster.ask(0, (client) => client.unary(KVService.put, { key: "a" }));
      const results = await Promise.all(queries.map(query));
      return queries.filter((_, at) => results[at]?.length === 0);
    };
    await expect.poll(withoutData, { interval: 1000 }).toEqual([]);
    for (const { expr } of rules) await query(expr);

    const firing = async (): Promise<string[]> =>
      (await query('ALERTS{alertstate="firing"}'))
        .map(({ metric }) => `${metric["alertname"]}`)
        .filter((name) => !OF_MACHINE.test(name))
        .sort();
    const fires = (...names: string[]) => expect.poll(firing, { interval: 250 }).toEqual(names);
    await fires();
    await cluster.kill(2);
    await fires("EtcdMemberDown");
    await cluster.kill(1);
    await expect.poll(firing, { interval: 250 }).toContain("EtcdQuorumLost");
    await Promise.all([cluster.run(1), cluster.run(2)]);
    await fires();
  },
);
