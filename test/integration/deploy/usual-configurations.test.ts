// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Existing configurations of users who switch from etcd must start a member unchanged, except for
// addresses and directories, which a test must not use.

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { ownProgram, ServiceProcess } from "../../support/harness/service-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

test("etcd's sample file starts a member, and what it has of API v2 is named", async () => {
  const folder = tempDir();
  const path = join(folder, "etcd.conf.yml");
  const [client, peer] = [await freePort(), await freePort()];
  const sample = readFileSync(join(import.meta.dirname, "etcd-sample.yml"), "utf8");
  const text = sample
    .replaceAll("localhost:2379", `localhost:${client}`)
    .replaceAll(/localhost:2380\b/g, `localhost:${peer}`)
    .replace(/^initial-cluster:$/m, `initial-cluster: default=http://localhost:${peer}`);
  writeFileSync(path, text);
  const words = [...ownProgram("etcd"), "--config-file", path];
  const service = await ServiceProcess.start(words, { folder });
  expect(existsSync(join(folder, "default.etcd/member"))).toBe(true);
  const told = service.log.split("\n").find((line) => line.includes("unknown keys"));
  expect(JSON.parse(told ?? "").keys).toEqual([
    ...[
      "discovery",
      "discovery-fallback",
      "discovery-proxy (did you mean discovery-srv?)",
      "proxy",
      "proxy-dial-timeout",
    ],
    ...["proxy-failure-wait", "proxy-read-timeout", "proxy-refresh-interval"],
    "proxy-write-timeout",
  ]);
});

test("the flags of kubeadm's manifest start a member with TLS everywhere", async () => {
  const folder = tempDir();
  const pki = join(folder, "pki");
  mkdirSync(pki);
  const authority = await TestAuthority.create("etcd", pki);
  const server = await authority.issue("server");
  const own = await authority.issue("peer");
  const [client, peer, metrics] = [await freePort(), await freePort(), await freePort()];
  const words = [
    `--advertise-client-urls=https://127.0.0.1:${client}`,
    `--cert-file=${server.certFile}`,
    "--client-cert-auth=true",
    `--data-dir=${join(folder, "data")}`,
    "--feature-gates=InitialCorruptCheck=true",
    `--initial-advertise-peer-urls=https://127.0.0.1:${peer}`,
    `--initial-cluster=control-plane=https://127.0.0.1:${peer}`,
    `--key-file=${server.keyFile}`,
    `--listen-client-urls=https://127.0.0.1:${client}`,
    `--listen-metrics-urls=http://127.0.0.1:${metrics}`,
    `--listen-peer-urls=https://127.0.0.1:${peer}`,
    "--name=control-plane",
    `--peer-cert-file=${own.certFile}`,
    "--peer-client-cert-auth=true",
    `--peer-key-file=${own.keyFile}`,
    `--peer-trusted-ca-file=${authority.caFile}`,
    "--snapshot-count=10000",
    `--trusted-ca-file=${authority.caFile}`,
    "--watch-progress-notify-interval=5s",
  ];
  const service = await ServiceProcess.start([...ownProgram("etcd"), ...words]);
  expect((await fetch(`http://127.0.0.1:${metrics}/readyz`)).status).toBe(200);
  expect(service.log).not.toContain('"level":"error"');
});
