// SPDX-License-Identifier: Apache-2.0

import { type FlagRow, row } from "./flag-row.ts";

export const clusteringFlags: readonly FlagRow[] = [
  row(
    "initial-advertise-peer-urls",
    "urls",
    "http://localhost:2380",
    "clustering",
    "Peer URLs to advertise to the cluster.",
  ),
  row(
    "advertise-client-urls",
    "urls",
    "http://localhost:2379",
    "clustering",
    "Client URLs to advertise to the cluster.",
  ),
  row(
    "initial-cluster",
    "string",
    "default=http://localhost:2380",
    "clustering",
    "Members of the initial cluster, as a list of name=url.",
  ),
  row(
    "initial-cluster-state",
    "one-of",
    "new",
    "clustering",
    "new to bootstrap a cluster, existing to join one.",
    { values: ["new", "existing"] },
  ),
  row(
    "initial-cluster-token",
    "string",
    "etcd-cluster",
    "clustering",
    "Token that makes the IDs of the cluster and its members unique.",
  ),
  row(
    "discovery-endpoints",
    "string-set",
    "",
    "clustering",
    "Endpoints of an etcd v3 cluster used for discovery.",
    { yaml: "discovery-config.client.endpoints" },
  ),
  row("discovery-token", "string", "", "clustering", "Token of the cluster to discover.", {
    yaml: "discovery-config.token",
  }),
  row("discovery-dial-timeout", "duration", "2s", "clustering", "Dial timeout for discovery.", {
    yaml: "discovery-config.client.dial-timeout",
  }),
  row(
    "discovery-request-timeout",
    "duration",
    "5s",
    "clustering",
    "Timeout of one discovery request.",
    { yaml: "discovery-config.client.request-timeout" },
  ),
  row(
    "discovery-keepalive-time",
    "duration",
    "2s",
    "clustering",
    "Keepalive ping time for discovery.",
    { yaml: "discovery-config.client.keepalive-time" },
  ),
  row(
    "discovery-keepalive-timeout",
    "duration",
    "6s",
    "clustering",
    "Keepalive timeout for discovery.",
    { yaml: "discovery-config.client.keepalive-timeout" },
  ),
  row(
    "discovery-insecure-transport",
    "bool",
    "true",
    "clustering",
    "Do not use TLS for the discovery service.",
    { yaml: "discovery-config.client.secure.insecure-transport" },
  ),
  row(
    "discovery-insecure-skip-tls-verify",
    "bool",
    "false",
    "clustering",
    "Skip verification of the discovery service's certificate.",
    { yaml: "discovery-config.client.secure.insecure-skip-tls-verify" },
  ),
  row("discovery-cert", "string", "", "clustering", "Client certificate file for discovery.", {
    yaml: "discovery-config.client.secure.cert",
  }),
  row("discovery-key", "string", "", "clustering", "Client key file for discovery.", {
    yaml: "discovery-config.client.secure.key",
  }),
  row("discovery-cacert", "string", "", "clustering", "CA bundle for discovery.", {
    yaml: "discovery-config.client.secure.cacert",
  }),
  row("discovery-user", "string", "", "clustering", "User (or user:password) for discovery.", {
    yaml: "discovery-config.client.auth.username",
  }),
  row("discovery-password", "string", "", "clustering", "Password for discovery.", {
    yaml: "discovery-config.client.auth.password",
  }),
  row(
    "discovery-fallback",
    "one-of",
    "exit",
    "clustering",
    "What to do when discovery fails: exit (proxy is no longer supported).",
    { yaml: null, values: ["exit", "proxy"] },
  ),
  row(
    "discovery-srv",
    "string",
    "",
    "clustering",
    "DNS domain queried for _etcd-server-ssl._tcp and _etcd-server._tcp SRV records.",
  ),
  row(
    "discovery-srv-name",
    "string",
    "",
    "clustering",
    "Suffix appended to the SRV service names as -<suffix>.",
  ),
  row(
    "strict-reconfig-check",
    "bool",
    "true",
    "clustering",
    "Reject membership changes that would cause loss of quorum.",
  ),
  row(
    "add-as-learner",
    "bool",
    "true",
    "clustering",
    "Add new voters as learners, and promote them automatically once they have caught up.",
    { isOwn: true, etcdDefault: "false" },
  ),
  row(
    "rejoin",
    "bool",
    "false",
    "clustering",
    "If this member has lost its data, remove its old ID from the cluster and join under a new one.",
    { isOwn: true },
  ),
  row("pre-vote", "bool", "true", "clustering", "Use the raft pre-vote phase."),
  row(
    "auto-compaction-retention",
    "string",
    "0",
    "clustering",
    "History that auto compaction keeps: a duration such as 30m or a number of hours, or in revision " +
      "mode a number of revisions; 0 = disabled.",
  ),
  row(
    "auto-compaction-mode",
    "string",
    "periodic",
    "clustering",
    "Meaning of auto-compaction-retention: periodic for a duration, revision for a number of " +
      "revisions.",
  ),
  row(
    "v2-deprecation",
    "many-of",
    "write-only",
    "clustering",
    "Stage of the v2 store removal; the default is always used.",
    {
      support: "no-meaning",
      values: ["write-only", "write-only-skip-check", "write-only-drop-data", "gone"],
    },
  ),
];
