// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { useSrvRecords } from "../../../test/support/harness/srv-records.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { loadServerConfig, type ServerConfig } from "../config/index.ts";
import { bootstrapMode, foundingMembers, joinedCluster } from "./bootstrap-mode.ts";
import { PeerClient } from "./index.ts";
import { besideMember } from "./testing/beside-member.ts";

function configOf(...flags: string[]): ServerConfig {
  const loaded = loadServerConfig(flags, {}, () => "");
  if (loaded.kind !== "run") throw new Error(`refused: ${loaded.stderr}`);
  return loaded.config;
}

const PEER = "http://127.0.0.1:7001";
const own = [
  "--name=m1",
  `--initial-advertise-peer-urls=${PEER}`,
  `--listen-peer-urls=${PEER}`,
] as const;

test("the one member of the cluster is this one, with its peer URLs", async () => {
  const config = configOf(...own, `--initial-cluster=m1=${PEER}`);
  expect(await foundingMembers(new PeerClient(), config, silentLogger)).toEqual([
    { name: "m1", peerUrls: [PEER] },
  ]);
});

test.each([
  ["a cluster without this member", `--initial-cluster=m2=${PEER}`, "couldn't find local name"],
  [
    "other peer URLs than it announces",
    "--initial-cluster=m1=http://127.0.0.1:7002",
    "missing from",
  ],
  [
    "one name for two members",
    `--initial-cluster=m1=${PEER},m1=http://127.0.0.1:7002`,
    "m1 is named 2 times",
  ],
])("%s is refused with etcd's text", async (_, flag, text) => {
  await expect(
    foundingMembers(new PeerClient(), configOf(...own, flag), silentLogger),
  ).rejects.toThrow(text);
});

const members =
  '[{"id":1,"peerURLs":["http://127.0.0.1:<port>"],"name":"m2","clientURLs":["http://127.0.0.1:1"]},' +
  `{"id":2,"peerURLs":["${PEER}"],"name":""}]`;
const versionAnswer = (cluster: string): string =>
  `{"etcdserver":"${cluster}","etcdcluster":"${cluster}"}`;

test.each([
  ["3.7.0", undefined, undefined],
  ["3.6.0", "false", undefined],
  ["3.8.0", "true", undefined],
  ["3.8.0", "false", /^incompatible with current running cluster: the cluster version is 3\.8\.0;/],
  [
    "3.7.0",
    "true",
    /^incompatible with current running cluster: the .* 3\.7\.0, with a downgrade in progress/,
  ],
  ["not_decided", "false", /^incompatible with .* none of its members reports a version/],
])("a member joins a cluster at %s, downgrading: %s, or is told why not", async (...row) => {
  const [version, isDowngrading, problem] = row;
  const answers = {
    "/members": members,
    "/version": versionAnswer(version),
    ...(isDowngrading === undefined ? {} : { "/downgrade/enabled": isDowngrading }),
  };
  await besideMember(answers, async (url) => {
    const config = configOf(...own, `--initial-cluster=m1=${PEER},m2=${url}`);
    const joined = joinedCluster(new PeerClient(), config, silentLogger);
    if (problem === undefined) expect((await joined).identity.memberId).toBe(2n);
    else await expect(joined).rejects.toThrow(problem);
  });
});

test("a member without data does not join under an ID that has run before", async () => {
  const started = JSON.parse(members).map((each: object) => ({ ...each, clientURLs: [PEER] }));
  const answers = { "/members": JSON.stringify(started), "/version": versionAnswer("3.7.0") };
  await besideMember(answers, async (url) => {
    const config = configOf(...own, `--initial-cluster=m1=${PEER},m2=${url}`);
    await expect(joinedCluster(new PeerClient(), config, silentLogger)).rejects.toThrow(
      "member 2 has run before, but its data is missing here",
    );
  });
});

test("a member that joins may spell its address in another way than the cluster", async () => {
  const answers = { "/members": members, "/version": versionAnswer("3.7.0") };
  await besideMember(answers, async (url) => {
    const list = `--initial-cluster=m1=http://[::ffff:127.0.0.1]:7001,m2=${url}`;
    const config = configOf(...own, "--initial-cluster-state=existing", list);
    const { identity } = await joinedCluster(new PeerClient(), config, silentLogger);
    expect(identity.memberId).toBe(2n);
  });
});

test("a member joins a cluster whose responses take over a second", {
  tags: ["slow"],
}, async () => {
  const answers = { "/members": members, "/version": versionAnswer("3.7.0") };
  const join = async (url: string): Promise<void> => {
    const config = configOf(...own, `--initial-cluster=m1=${PEER},m2=${url}`);
    expect((await joinedCluster(new PeerClient(), config, silentLogger)).identity.memberId).toBe(
      2n,
    );
  };
  await besideMember(answers, join, 1100);
});

const publish = useSrvRecords();

test("a member finds the cluster that it joins in SRV records", async () => {
  const named = members.replaceAll("127.0.0.1", "localhost");
  const answers = { "/members": named, "/version": versionAnswer("3.7.0") };
  await besideMember(answers, async (url) => {
    publish("_etcd-server._tcp.etcd.test", 7001, Number(new URL(url).port));
    const config = configOf(
      "--name=m1",
      "--initial-advertise-peer-urls=http://localhost:7001",
      "--discovery-srv=etcd.test",
      "--initial-cluster-state=existing",
    );
    const mode = bootstrapMode(new PeerClient(), config, silentLogger);
    const joined = mode.kind === "join" ? await mode.joining() : undefined;
    expect(joined?.identity.memberId).toBe(2n);
  });
});
