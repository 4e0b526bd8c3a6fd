// SPDX-License-Identifier: Apache-2.0
//
// A real Prometheus with alert rules in which a minute lasts a second.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { stringify } from "yaml";
import { freePort } from "../../support/harness/free-port.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import type { Rule } from "./rules.ts";

export const JOB = "etcd";

interface Sample {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [time: number, value: string];
}

function shortened(rule: Rule): Rule {
  const expr = rule.expr
    .replace(/\[(\d+)m\]/g, "[$1s]")
    .replace("overdue_seconds > 600", "overdue_seconds > 10")
    .replace("interval_seconds) + 60", "interval_seconds) + 1");
  return { ...rule, expr, for: (rule.for ?? "0m").replace("m", "s") };
}

export class Prometheus {
  readonly #directory = tempDir();
  readonly #address: string;

  private constructor(port: number) {
    this.#address = `127.0.0.1:${port}`;
  }

  /** Runs until the test has finished. Resolves when it has scraped each target twice. */
  static async start(rules: readonly Rule[], targets: readonly string[]): Promise<Prometheus> {
    const prometheus = new Prometheus(await freePort());
    const cwd = prometheus.#directory;
    const config = {
      global: { scrape_interval: "1s", evaluation_interval: "1s" },
      rule_files: ["rules.yml"],
      scrape_configs: [{ job_name: JOB, file_sd_configs: [{ files: ["targets.json"] }] }],
    };
    const groups = [{ name: "etcdx", rules: rules.map(shortened) }];
    writeFileSync(join(cwd, "prometheus.yml"), stringify(config));
    writeFileSync(join(cwd, "rules.yml"), stringify({ groups }));
    prometheus.scrape(targets);
    const flags = [
      "--config.file=prometheus.yml",
      "--storage.tsdb.path=tsdb",
      `--web.listen-address=${prometheus.#address}`,
    ];
    const child = spawn("prometheus", flags, { cwd, stdio: "ignore" });
    const closed = once(child, "close");
    onTestFinished(async () => {
      child.kill("SIGKILL");
      await closed;
    });
    await prometheus.until(`count(sum_over_time(up[1h]) >= 2) == ${targets.length}`);
    return prometheus;
  }

  scrape(targets: readonly string[]): void {
    const path = join(this.#directory, "targets.json");
    writeFileSync(`${path}.new`, JSON.stringify([{ targets }]));
    renameSync(`${path}.new`, path);
  }

  async query(query: string): Promise<Sample[]> {
    const url = `http://${this.#address}/api/v1/query?${new URLSearchParams({ query })}`;
    const response = await fetch(url);
    const text = await response.text();
    if (!response.ok) throw new Error(`${query}: ${text}`);
    return JSON.parse(text).data.result;
  }

  /** Waits until the query has a result. */
  async until(query: string): Promise<void> {
    await expect.poll(() => this.query(query), { interval: 500, message: query }).not.toEqual([]);
  }

  /** The alerts that fire now. */
  firing(): Promise<string[]> {
    return this.#names('ALERTS{alertstate="firing"}');
  }

  /** The alerts that have fired at any time. */
  fired(): Promise<string[]> {
    return this.#names('count_over_time(ALERTS{alertstate="firing"}[1h])');
  }

  async #names(query: string): Promise<string[]> {
    const samples = await this.query(`group by (alertname) (${query})`);
    return samples.map(({ metric }) => `${metric["alertname"]}`).sort();
  }
}
