// SPDX-License-Identifier: Apache-2.0
// @module-tag monitoring
// Collectors of etcd's metrics find the same names, types and labels here.

import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import { TestCluster } from "../../support/harness/cluster.ts";
import { metricsText } from "../../support/harness/metrics.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const genuine = genuineCommand();
const own = etcdxCommand();

/** Labels whose values may differ. */
const OWN_VALUES = /^(?:server_id|server_go_version|cluster_id|From|To|Local|Remote)$/;
const asked: Readonly<Record<string, object>> = {
  "kv/put": { key: "YQ==" },
  "kv/range": { key: "YQ==" },
  "kv/txn": { success: [{ request_range: { key: "YQ==" } }] },
  "kv/deleterange": { key: "YQ==" },
  "maintenance/status": {},
  "maintenance/alarm": {},
  "lease/grant": { TTL: 100, ID: 5 },
  "lease/revoke": { ID: 5 },
  "lease/revoke ": { ID: 5 },
  "lease/leases": {},
  "auth/status": {},
  "auth/role/add": { name: "r" },
  "auth/user/list": {},
};

/** The type and the series of each metric. */
async function scrape(command: ServerCommand): Promise<string[]> {
  const server = await ServerProcess.start(command, { args: ["--metrics=extensive"] });
  try {
    for (const [path, request] of Object.entries(asked)) {
      const body = JSON.stringify(request);
      await fetch(`${server.url}/v3/${path.trim()}`, { method: "POST", body });
    }
    const text = await metricsText(server.url);
    const found = new Set<string>();
    for (const line of text.split("\n")) {
      const [, name, type] = /^# TYPE (\S+) (\S+)$/.exec(line) ?? [];
      if (name !== undefined) found.add(`${name} is a ${type}`);
      const [, series = "", labels = ""] = /^(\w+)(?:\{(.*)\})? /.exec(line) ?? [];
      const parts = [...labels.matchAll(/(\w+)=("[^"]*")/g)].map(([, label = "", value]) =>
        OWN_VALUES.test(label) ? label : `${label}=${value}`,
      );
      if (series !== "" && !line.startsWith("#")) found.add(`${series}{${parts.sort().join()}}`);
    }
    return [...found].filter((each) => !/^(?:go_|etcdx_)/.test(each)).sort();
  } finally {
    await server.dispose();
  }
}

test("metrics have etcd's names, types, labels and series", async () => {
  if (genuine === undefined || own === undefined) return;
  const [ours, theirs] = [new Set(await scrape(own)), new Set(await scrape(genuine))];
  expect([...theirs].filter((each) => !ours.has(each))).toEqual([]);
  expect([...ours].filter((each) => !theirs.has(each))).toEqual([]);
});

/** The series that etcd's Grafana dashboard and its alert rules select. */
const selected: readonly (readonly [name: string, ...labels: string[]])[] = [
  ["etcd_server_has_leader"],
  ["etcd_server_leader_changes_seen_total"],
  ["etcd_server_proposals_failed_total"],
  ["etcd_server_quota_backend_bytes"],
  ["etcd_mvcc_db_total_size_in_bytes"],
  ["etcd_mvcc_db_total_size_in_use_in_bytes"],
  ["etcd_disk_wal_fsync_duration_seconds_bucket", 'le="0.001"'],
  ["etcd_disk_backend_commit_duration_seconds_bucket", 'le="0.001"'],
  ["etcd_network_client_grpc_received_bytes_total"],
  ["etcd_network_client_grpc_sent_bytes_total"],
  ["etcd_network_peer_received_bytes_total", 'From="'],
  ["etcd_network_peer_sent_bytes_total", 'To="'],
  ["etcd_network_peer_round_trip_time_seconds_bucket", 'To="', 'le="0.0001"'],
  ["grpc_server_started_total", 'grpc_type="unary"'],
  ["grpc_server_handled_total", 'grpc_type="unary"', 'grpc_code="Unavailable"'],
  ["grpc_server_handling_seconds_bucket", 'grpc_type="unary"', 'grpc_method="Range"'],
  ...["Watch", "Lease"].flatMap((service) =>
    ["started", "handled"].map(
      (what) =>
        [
          `grpc_server_${what}_total`,
          `grpc_service="etcdserverpb.${service}"`,
          'grpc_type="bidi_stream"',
        ] as const,
    ),
  ),
  ["process_resident_memory_bytes"],
];

function missingIn(lines: readonly string[]): string[] {
  return selected.flatMap(([name, ...labels]) => {
    const series = lines.filter(
      (line) => line.startsWith(name) && /[{ ]/.test(line.charAt(name.length)),
    );
    return series.some((line) => labels.every((label) => line.includes(label))) ? [] : [name];
  });
}

test("each query of etcd's dashboard and alerts finds a series", async () => {
  if (own === undefined) return;
  const directory = tempDir();
  const cluster = await TestCluster.start([own, own], directory, { args: ["--metrics=extensive"] });
  try {
    // Members measure the round-trip time to each other every few seconds.
    await cluster.until("a series for each query", async () => {
      const missing = missingIn((await metricsText(cluster.endpoints[0])).split("\n"));
      if (missing.length > 0) throw new Error(`nothing for ${missing.join()}`);
      return true;
    });
  } finally {
    await cluster.dispose();
    rmSync(directory, { recursive: true, force: true });
  }
});
