// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import type { LookupOptions } from "node:dns";
import dns from "node:dns/promises";
import { syncBuiltinESMExports } from "node:module";
import { expect, onTestFinished, test, vi } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { silentLogger } from "../../../src/base/contracts/logger.ts";
import {
  dnsMembers,
  type NameService,
} from "../../../src/server/bootstrap/discovery/dns-members.ts";
import { registryMembers } from "../../../src/server/bootstrap/discovery/registry.ts";
import { type MemberUrl, parseMemberUrls } from "../../../src/server/config/index.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";

function urls(...texts: readonly string[]): readonly MemberUrl[] {
  const parsed = parseMemberUrls(texts);
  return parsed.ok ? parsed.urls : [];
}

const hosts = new Map([
  ["a.example", "10.0.0.1"],
  ["b.example", "10.0.0.2"],
]);
const names: NameService = {
  records: async (name) => {
    if (name !== "_etcd-server._tcp.example")
      throw Object.assign(new Error(), { code: "ENOTFOUND" });
    return [...hosts.keys()].map((host) => ({ name: host, port: 2380, priority: 0, weight: 0 }));
  },
  address: async (host) => hosts.get(host) ?? host,
};

test("a domain names the members, of which one is found by its address", async () => {
  const own = { name: "n2", advertisePeerUrls: urls("http://10.0.0.2:2380") };
  const domain = { domain: "example", serviceName: "" };
  expect(await dnsMembers(domain, own, silentLogger, names)).toBe(
    "0=http://a.example:2380,n2=http://b.example:2380",
  );
  const stranger = { name: "n3", advertisePeerUrls: urls("http://10.0.0.3:2380") };
  await expect(dnsMembers(domain, stranger, silentLogger, names)).rejects.toThrow(
    'cannot find local etcd member "n3" in SRV records',
  );
  const other = { domain: "example", serviceName: "blue" };
  await expect(dnsMembers(other, own, silentLogger, names)).rejects.toThrow("ENOTFOUND");
});

test.each([
  [false, "0=http://a.example:2380,n2=http://b.example:2380", "still counts as a voter"],
  [true, "n2=http://b.example:2380", "skipped an SRV target"],
])(
  "a target that does not resolve is logged (called etcd: %s)",
  async (isCalledEtcd, list, text) => {
    const own = { name: "n2", advertisePeerUrls: urls("http://10.0.0.2:2380"), isCalledEtcd };
    const address = async (host: string): Promise<string> => {
      if (host === "a.example") throw new Error("ENOTFOUND");
      return names.address(host);
    };
    const log = vi.fn();
    const domain = { domain: "example", serviceName: "" };
    expect(await dnsMembers(domain, own, { ...silentLogger, log }, { ...names, address })).toBe(
      list,
    );
    const fields = expect.objectContaining({ host: "a.example" });
    expect(log).toHaveBeenCalledWith(
      "warn",
      expect.anything(),
      expect.stringContaining(text),
      fields,
    );
  },
);

test("hosts with only an IPv6 address are found too", async () => {
  const onlyIpv6 = async (host: string, { family }: LookupOptions = {}) => {
    if (family === 4) throw new Error(`${host} has no IPv4 address`);
    return [{ address: "fd00::2", family: 6 }];
  };
  const lookup = vi
    .spyOn(dns, "lookup")
    .mockImplementation(onlyIpv6 as unknown as typeof dns.lookup);
  const resolveSrv = vi.spyOn(dns, "resolveSrv").mockImplementation(names.records);
  syncBuiltinESMExports();
  onTestFinished(() => {
    lookup.mockRestore();
    resolveSrv.mockRestore();
    syncBuiltinESMExports();
  });
  const own = { name: "n1", advertisePeerUrls: urls("http://six.example:2380") };
  const domain = { domain: "example", serviceName: "" };
  expect(await dnsMembers(domain, own, silentLogger)).toContain("n1=http://a.example:2380");
});

test("members meet in a running cluster, and one too many is turned away", async () => {
  const server = await ServerProcess.start(etcdxCommand());
  const client = new GrpcClient(server.endpoint);
  const put = (value: string): Promise<unknown> => {
    const key = Buffer.from("/_etcd/registry/tok/_config/size");
    return client.unary(KVService.put, { key, value: Buffer.from(value) });
  };
  const join = (id: bigint): Promise<string> =>
    registryMembers(
      {
        ...{ kind: "etcd", token: "tok", endpoints: [server.endpoint], user: "", password: "" },
        ...{
          dialTimeoutMs: 2000,
          requestTimeoutMs: 5000,
          keepaliveTimeMs: 0,
          keepaliveTimeoutMs: 0,
        },
        ...{ insecureTransport: true, insecureSkipVerify: false },
        ...{ certFile: "", keyFile: "", caFile: "" },
      },
      { id, info: `n${id}=http://10.0.0.${id}:2380` },
      silentLogger,
    );
  await expect(join(1n)).rejects.toThrow("discovery: size key not found");
  await put("many");
  await expect(join(1n)).rejects.toThrow("discovery: size key is bad");
  await put("2");
  const both = await Promise.all([join(1n), join(2n)]);
  expect(both[0]).toBe(both[1]);
  expect(both[0]?.split(",").sort()).toEqual([
    "n1=http://10.0.0.1:2380",
    "n2=http://10.0.0.2:2380",
  ]);
  await expect(join(3n)).rejects.toThrow("discovery: cluster is full");
  expect(await join(2n)).toBe(both[0]);
  client.close();
  await server.dispose();
});
