// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { checkInitialCluster, parseInitialCluster } from "../../base/cluster-urls/index.ts";
import { formatInitialCluster } from "../../base/cluster-urls/initial-cluster.ts";
import { loadServerConfig } from "./load.ts";

function config(argv: readonly string[]) {
  const loaded = loadServerConfig(argv, {}, () => "");
  if (loaded.kind !== "run") throw new Error("refused");
  return loaded.config;
}

const addresses: Readonly<Record<string, string>> = { h: "10.0.0.1", v6: "fd00::1" };

async function addressOf(host: string): Promise<string> {
  const address = addresses[host];
  if (address === undefined) throw new Error(`lookup ${host}: no such host`);
  return address;
}

async function check(cluster: string, argv: readonly string[] = []): Promise<string | undefined> {
  const parsed = parseInitialCluster(cluster);
  if (!parsed.ok) return parsed.error;
  return checkInitialCluster(config(["--name", "a", ...argv]), parsed.members, addressOf);
}

test("names may repeat and are kept with their URLs in order", () => {
  const parsed = parseInitialCluster("b=http://h:2,a=http://h:9,,b=http://h:1");
  if (!parsed.ok) throw new Error(parsed.error);
  expect(parsed.members.get("b")?.map((url) => url.port)).toEqual([1, 2]);
  expect(formatInitialCluster(parsed.members)).toBe("a=http://h:9,b=http://h:1,b=http://h:2");
});

test("a bad URL is refused with etcd's text", async () => {
  expect(await check("a")).toBe(
    "error setting up initial cluster: URL scheme must be http, https, unix, or unixs: ",
  );
});

test("a cluster that lists this member as it announces itself is fine", async () => {
  expect(await check("a=http://localhost:2380,b=http://h:1")).toBeUndefined();
});

test("a cluster without this member is refused", async () => {
  expect(await check("b=http://h:1")).toBe(
    'couldn\'t find local name "a" in the initial cluster configuration',
  );
  expect(await check("")).toBe(
    'couldn\'t find local name "a" in the initial cluster configuration',
  );
});

test("a listed URL that is not announced is refused", async () => {
  expect(await check("a=http://h:1")).toBe(
    "--initial-cluster has a=http://h:1 but missing from " +
      '--initial-advertise-peer-urls=http://localhost:2380 (resolved urls: "http://localhost:2380" != "http://10.0.0.1:1")',
  );
});

test("an announced URL that is not listed is refused", async () => {
  const argv = ["--initial-advertise-peer-urls", "http://h:1,http://h:2"];
  expect(await check("a=http://h:1", argv)).toBe(
    "--initial-advertise-peer-urls has http://h:2 but missing from --initial-cluster=a=http://h:1,a=http://h:2",
  );
});

test.each([
  ["http://10.0.0.1:2380", "http://h:2380"],
  ["http://v6:2380", "http://[fd00::1]:2380"],
  ["http://[FD00:0::0001]:2380", "http://[fd00::1]:2380"],
  ["http://[::ffff:10.0.0.1]:2380", "http://10.0.0.1:2380"],
  ["http://10.0.0.2:2380,http://h:2380", "http://10.0.0.2:2380,http://10.0.0.1:2380"],
])("%s and %s are the same place", async (announced, listed) => {
  const argv = ["--initial-advertise-peer-urls", announced];
  const cluster = listed.split(",").map((url) => `a=${url}`);
  expect(await check(cluster.join(), argv)).toBeUndefined();
});

test("a name without an address is refused with etcd's text", async () => {
  expect(await check("a=http://nowhere:1")).toBe(
    "--initial-cluster has a=http://nowhere:1 but missing from " +
      "--initial-advertise-peer-urls=http://localhost:2380 " +
      '(failed to resolve "http://nowhere:1" (lookup nowhere: no such host))',
  );
});

test("a joining member need not announce what is listed", async () => {
  expect(await check("a=http://h:1", ["--initial-cluster-state", "existing"])).toBeUndefined();
});

test("a URL that stands twice is refused", async () => {
  expect(await check("a=http://localhost:2380,b=http://localhost:2380")).toBe(
    "initial cluster a=http://localhost:2380,b=http://localhost:2380 has duplicate url",
  );
});
