// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import type { LocalData } from "../../core/startup/index.ts";
import type { StartPlan } from "../bootstrap/index.ts";
import { loadServerConfig } from "../config/index.ts";
import { PeerClient } from "./index.ts";
import { PeerRejoining } from "./rejoining.ts";
import { STARTUP_HEADER, StartupState } from "./startup-state.ts";
import { besideMember } from "./testing/beside-member.ts";

const PEER = "http://127.0.0.1:7001";

const EMPTY: LocalData = {
  ...{ state: "empty", identity: undefined, storedMemberIds: [] },
  ...{ marker: undefined, rejoinedIds: [], hasBackups: false },
};

/** The first step of a member next to a peer at the URL: its plan, or why it waits. */
async function firstStep(
  url: string,
  own = PEER,
  local = EMPTY,
  logger = silentLogger,
  more: readonly string[] = [],
): Promise<StartPlan | string> {
  const list = `--initial-cluster=m1=${own},m2=${url}`;
  const flags = ["--name=m1", `--initial-advertise-peer-urls=${own}`, list, ...more];
  const loaded = loadServerConfig(flags, {}, () => "");
  if (loaded.kind !== "run") throw new Error(`refused: ${loaded.stderr}`);
  const paused = Promise.withResolvers<string>();
  let reason = "";
  const after = () => {
    paused.resolve(reason);
    return () => {};
  };
  const rejoining = new PeerRejoining({
    ...{ client: new PeerClient(), config: loaded.config, clock: new SimClock() },
    ...{ timers: { after, every: after, soon: after }, random: new SeededRandom(1) },
    logger,
    waiting: (text) => {
      reason = text;
    },
  });
  const plan = rejoining.plan({ inspect: async () => local, prepareChange: () => {} });
  return Promise.race([plan, paused.promise]);
}

/** A voter that has started; `<port>` is that of the one who lists it. */
const voter = (id: number, url = "http://127.0.0.1:<port>"): string =>
  `{"id":${id},"peerURLs":["${url}"],"name":"m${id}","clientURLs":["http://a:1"]}`;

test("an empty member waits for a peer that does not respond", async () => {
  await besideMember({}, async (url) => {
    expect(await firstStep(url)).toContain("no response from m2");
  });
});

test("a member keeps its ID where the others have no quorum without it", async () => {
  await besideMember({ "/members": `[${voter(1, PEER)},${voter(2)}]` }, async (url) => {
    expect(await firstStep(url)).toContain("1 of the 1 other voters respond, and 2 are needed");
  });
});

test("a member that the cluster does not list is not said to have lost its data", async () => {
  const lines: string[] = [];
  const log = (level: string, _: string, text: string) => void lines.push(`${level}: ${text}`);
  await besideMember({ "/members": `[${voter(2)}]` }, async (url) => {
    const reason = await firstStep(url, PEER, EMPTY, { enabled: () => true, log });
    expect(reason).toContain("set --initial-advertise-peer-urls");
  });
  expect(lines).toEqual(["warn: waiting to bootstrap or rejoin a cluster"]);
});

const joins = (url: string, ...flags: string[]) =>
  firstStep(url, PEER, EMPTY, silentLogger, ["--initial-cluster-state=existing", ...flags]);
const ELSEWHERE = "http://127.0.0.1:7002";
const ADDED_ELSEWHERE = `[{"id":7,"peerURLs":["${ELSEWHERE}"]},${voter(2)}]`;

test("a joiner whose list names only itself exits", async () => {
  const step = joins("", `--initial-cluster=m1=${PEER}`);
  await expect(step).rejects.toThrow("names no other member to join");
});

test("a joiner exits if the cluster waits for it at another URL", async () => {
  await besideMember({ "/members": ADDED_ELSEWHERE }, async (url) => {
    await expect(joins(url)).rejects.toThrow(`waits for member 7 at ${ELSEWHERE}:`);
    const step = joins(url, `--initial-cluster=m1=${ELSEWHERE},m2=${url}`);
    await expect(step).rejects.toThrow("set --initial-advertise-peer-urls");
  });
});

test("a joiner waits for its peers, and to be added", async () => {
  await besideMember({}, async (url) => {
    expect(await joins(url)).toContain("no running member responds");
  });
  await besideMember({ "/members": `[${voter(2)}]` }, async (url) => {
    expect(await joins(url)).toContain("run member add");
    expect(await joins(url, `--initial-cluster=m2=${url}`)).toContain("run member add");
  });
});

test("a joiner waits while another member of its list is added first", async () => {
  await besideMember({}, async (third) => {
    const list = `[{"id":7,"peerURLs":["${third}"]},${voter(2)}]`;
    await besideMember({ "/members": list }, async (url) => {
      const flag = `--initial-cluster=m1=${PEER},m2=${url},m3=${third}`;
      expect(await joins(url, flag)).toContain("run member add");
    });
  });
});

test("an added voter that waits for a silent one is told how to restore the quorum", async () => {
  await besideMember({}, async (silent) => {
    const list = `[{"id":7,"peerURLs":["${PEER}"]},${voter(2)},${voter(3, silent)}]`;
    await besideMember({ "/members": list }, async (url) => {
      expect(await joins(url)).toMatch(/^1 of the 2 other voters respond.*--rejoin=false/);
    });
  });
});

test("a member takes the ID that was added for it", async () => {
  const version = '{"etcdserver":"3.7.0","etcdcluster":"3.7.0"}';
  const list = `[{"id":7,"peerURLs":["${PEER}"]},${voter(2)}]`;
  await besideMember({ "/members": list, "/version": version }, async (url) => {
    const joining = { identity: { memberId: 7n, clusterId: 0xc1n } };
    expect(await firstStep(url)).toMatchObject({ kind: "join", joining });
  });
});

test("a member with its data resumes unless a peer confirms the removal of its ID", async () => {
  const local: LocalData = {
    ...EMPTY,
    state: "intact",
    identity: { clusterId: 0xc1n, memberId: 9n },
  };
  await besideMember({ "/members": `[${voter(1, PEER)},${voter(2)}]` }, async (url) => {
    expect(await firstStep(url, PEER, local)).toEqual({ kind: "resume" });
  });
});

test("a corrupt member whose flags name only itself asks the voters in its store", async () => {
  await besideMember({ "/members": `[${voter(1, PEER)},${voter(2)}]` }, async (url) => {
    const local: LocalData = {
      ...EMPTY,
      state: "incomplete",
      identity: { clusterId: 0xc1n, memberId: 1n },
      storedVoters: [{ id: 2n, name: "m2", peerUrls: [url], clientUrls: [], isLearner: false }],
    };
    const step = await firstStep(url, PEER, local, silentLogger, [`--initial-cluster=m1=${PEER}`]);
    expect(step).toContain("1 of the 1 other voters respond");
  });
});

test("a member that runs is not replaced by another one with its flags", async () => {
  await besideMember({ "/members": "[]" }, async (own) => {
    const list = `[${voter(1, own)},${voter(2)},${voter(3)}]`;
    await besideMember({ "/members": list }, async (url) => {
      expect(await firstStep(url, own)).toContain(`a member already runs at ${own}`);
    });
  });
});

test("a request of the coordinator announces the cluster ID to a peer with the same flags", () => {
  const members = ["a", "b"].map((name) => ({ name, peerUrls: [`http://${name}:1`] }));
  const started = (name: string, token: string, id: bigint): StartupState => {
    const state = new StartupState();
    state.expect(members, name, token, id);
    state.isEmpty = true;
    return state;
  };
  const [a, b, stranger] = [started("a", "t", 1n), started("b", "t", 2n), started("b", "u", 3n)];
  const sees = (peer: StartupState): boolean =>
    a.receive(peer.respond(`/members${a.query}`)?.headers[STARTUP_HEADER] ?? "");
  expect([sees(b), b.initial?.announcedId]).toEqual([true, 1n]);
  expect([sees(stranger), stranger.initial?.announcedId]).toEqual([false, undefined]);
  b.isEmpty = false;
  expect(sees(b)).toBe(false);
});
