// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import type { Socket } from "node:net";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { SeededRandom } from "../../test/support/harness/seeded-random.ts";
import {
  KVService,
  LeaseKeepAliveResponse,
  LeaseService,
  WatchResponse,
} from "../api/gen/etcdserverpb.ts";
import { REDIRECT_ERROR } from "../api/redirect-error.ts";
import { rpcErrors } from "../api/rpc-errors.ts";
import { Client } from "./client.ts";
import { PENDING_MAX } from "./dialler.ts";
import { EndpointAddresses } from "./endpoint-addresses.ts";
import { RpcError } from "./errors.ts";
import { leaseRenewals } from "./lease-keep-alive.ts";
import type { CallEnd, Transport } from "./transport.ts";
import { WatchStream } from "./watch-stream.ts";

const ERRORS = {
  leaderless: rpcErrors.noLeader,
  learner: rpcErrors.notSupportedForLearner,
  stalled: REDIRECT_ERROR,
};

interface Member {
  /** A frozen member responds to nothing. Behind a proxy, it is mute: its handshake succeeds. */
  state: "healthy" | "frozen" | "mute" | "refusing" | keyof typeof ERRORS;
  handshakeMs?: number;
  puts: number;
  watches: number;
}

const member = (state: Member["state"] = "healthy"): Member => ({ state, puts: 0, watches: 0 });
let openLinks = 0;
let dials = 0;
const RENEWED = Buffer.from(LeaseKeepAliveResponse.encode({ ID: 1n, TTL: 10 }));

/** A client whose dials of an endpoint, or of an address of `name`, reach the member that `choose` returns. */
function clientOf(
  endpoints: string[],
  choose: (endpoint: string) => Member,
  seeksLeader = false,
): Client {
  const dialer: Transport = ({ endpoint, lookUp }, _settings, events) => {
    let reached = member("frozen");
    const socket = { bytesRead: 0 };
    let isOpen = true;
    dials++;
    openLinks++;
    const reach = (address: string): void => {
      reached = choose(address);
      if (reached.state === "refusing") queueMicrotask(() => events.onEnd(`${address} refused`));
      else if (reached.handshakeMs) setTimeout(events.onReady, reached.handshakeMs);
      else if (reached.state !== "frozen") queueMicrotask(events.onReady);
    };
    if (endpoint.host !== "name") reach(endpoint.text);
    else void lookUp?.("name").then((found) => reach(found.map(({ address }) => address).join()));
    return {
      socket: socket as Socket,
      setRef: () => {},
      destroy: () => {
        if (isOpen) openLinks--;
        isOpen = false;
      },
      start: ({ kind, path, metadata }, sink) => {
        let isOver = false;
        const end = (how: CallEnd): void => {
          if (!isOver) queueMicrotask(() => sink.end(how));
          isOver = true;
        };
        const renew = (): void => {
          if (reached.state !== "healthy" || isOver) return;
          socket.bytesRead++;
          sink.message(RENEWED, true);
        };
        const call = { write: () => queueMicrotask(renew), buffered: () => {}, end };
        const { state } = reached;
        if (state === "frozen" || state === "mute" || state === "refusing") return call;
        if (path === LeaseService.leaseKeepAlive.path) return call;
        socket.bytesRead++;
        queueMicrotask(() => {
          // Unless it asks for a leader, a write waits for one.
          if (
            seeksLeader &&
            state === "leaderless" &&
            metadata["hasleader"] !== "true" &&
            kind === "unary"
          )
            return;
          if (kind === "probe" && (state === "healthy" || state === "stalled")) {
            sink.message(Buffer.of(8, state === "healthy" ? 1 : 2), true);
          } else if (state !== "healthy") {
            return end(new RpcError(ERRORS[state].code, ERRORS[state].message));
          } else if (kind === "duplex") {
            reached.watches++;
            return sink.message(Buffer.from(WatchResponse.encode({ created: true })), true);
          } else {
            reached.puts++;
            sink.message(Buffer.alloc(0), true);
          }
          end(undefined);
        });
        return { ...call, write: () => {} };
      },
    };
  };
  const client = new Client({ endpoints, dialer, seeksLeader });
  onTestFinished(() => client.close());
  return client;
}

async function watch(client: Client): Promise<void> {
  for await (const _ of new WatchStream(client, { createRequest: {} }));
}

beforeEach(() => {
  vi.useFakeTimers();
  const random = new SeededRandom(1);
  vi.spyOn(Math, "random").mockImplementation(() => random.intBelow(2 ** 30) / 2 ** 30);
  [openLinks, dials] = [0, 0];
});
afterEach(() => void vi.useRealTimers().restoreAllMocks());

const PROBLEMS = ["leaderless", "stalled", "learner"] as const;

test.each(PROBLEMS)("behind one address, calls and watches leave a %s member", async (problem) => {
  const [first, other] = [member(), member()];
  // The load balancer chooses the same member twice more.
  const client = clientOf(["service:1"], () => (dials < 3 ? first : other));
  watch(client).catch(() => {});
  await vi.advanceTimersByTimeAsync(100);
  first.state = problem;
  await vi.advanceTimersByTimeAsync(5000);
  await client.call(KVService.put, {});
  expect([first.puts, other.puts, other.watches, openLinks]).toEqual([0, 1, 1, 1]);
});

test.each(PROBLEMS)("no write or watch fails because one endpoint is %s", async (problem) => {
  const [bad, good] = [member(problem), member()];
  const client = clientOf(["bad:1", "good:1"], (endpoint) => (endpoint === "bad:1" ? bad : good));
  const puts = Promise.all([1, 2, 3, 4].map(() => client.call(KVService.put, {})));
  for (let count = 0; count < 4; count++) watch(client).catch(() => {});
  await vi.advanceTimersByTimeAsync(10_000);
  await puts;
  expect([good.puts, good.watches, dials]).toEqual([4, 4, 2]);
});

test("a new client that seeks a leader leaves a partitioned member with its first calls", async () => {
  const [first, other] = [member("leaderless"), member()];
  const client = clientOf(["service:1"], () => (dials < 2 ? first : other), true);
  const put = client.call(KVService.put, {}, { deadlineMs: Date.now() + 5000 });
  watch(client).catch(() => {});
  await vi.advanceTimersByTimeAsync(5000);
  await put;
  expect([first.puts, other.puts, other.watches]).toEqual([0, 1, 1]);
});

test("if it finds none, a write times out, and a watch reports it", async () => {
  const client = clientOf(["only:1"], () => member("leaderless"), true);
  const put = client.call(KVService.put, {}, { deadlineMs: Date.now() + 5000 });
  await Promise.all([
    expect(put).rejects.toThrow("deadline exceeded"),
    expect(watch(client)).rejects.toThrow("no leader"),
    vi.advanceTimersByTimeAsync(5500),
  ]);
});

test("a write waits for its only member while that is stalled, until its deadline", async () => {
  const only = member("stalled");
  const client = clientOf(["only:1"], () => only);
  const put = (ms: number) => client.call(KVService.put, {}, { deadlineMs: Date.now() + ms });
  const [late, patient] = [expect(put(5000)).rejects.toThrow("deadline exceeded"), put(90_000)];
  await vi.advanceTimersByTimeAsync(60_000);
  only.state = "healthy";
  await vi.advanceTimersByTimeAsync(500);
  await Promise.all([late, patient]);
  expect(only.puts).toBe(1);
});

test("while no member has a leader, a watch keeps its connection, and the search slows down", async () => {
  const only = member();
  watch(clientOf(["only:1"], () => only)).catch(() => {});
  await vi.advanceTimersByTimeAsync(100);
  only.state = "leaderless";
  await vi.advanceTimersByTimeAsync(60_000);
  const before = dials;
  await vi.advanceTimersByTimeAsync(60_000);
  expect(Math.abs(dials - before - 12)).toBeLessThanOrEqual(2);
  expect([only.watches, openLinks]).toEqual([1, 1]);
});

test.each(["frozen", "mute"] as const)(
  "behind one address, none of 100 clients loses a lease to a %s member",
  async (state) => {
    const [bad, good] = [member(), member()];
    let lost = 0;
    for (let count = 0; count < 100; count++) {
      // The load balancer chooses the bad member at first, and five more times.
      let chosen = 0;
      const client = clientOf(["service:1"], () => (chosen++ <= 5 ? bad : good));
      const renewing = async (): Promise<void> => {
        for await (const _ of leaseRenewals(client, 1n, performance.now() + 10_000, {}));
        lost++;
      };
      void renewing();
      await vi.advanceTimersByTimeAsync(35);
    }
    bad.state = state;
    await vi.advanceTimersByTimeAsync(20_000);
    expect([lost, openLinks]).toEqual([0, 100]);
  },
);

test("a slow handshake is not canceled for the attempts that follow it", async () => {
  const slow = { ...member(), handshakeMs: 15_000 };
  const put = clientOf(["only:1"], () => (dials === 1 ? slow : member("frozen"))).call(
    KVService.put,
    {},
  );
  await vi.advanceTimersByTimeAsync(14_900);
  expect(openLinks).toBe(PENDING_MAX);
  await vi.advanceTimersByTimeAsync(200);
  await put;
  expect([slow.puts, openLinks]).toEqual([1, 1]);
});

test("a failure is reported while another attempt at the same address waits", async () => {
  const client = clientOf(["only:1"], () => member(dials === 1 ? "frozen" : "refusing"));
  const put = client.call(KVService.put, {}, { deadlineMs: Date.now() + 2000, failsFast: true });
  await Promise.all([expect(put).rejects.toThrow("refused"), vi.advanceTimersByTimeAsync(2000)]);
});

test("an endpoint that ends each connection after its handshake gets few attempts", async () => {
  const dialer: Transport = (_route, _settings, events) => {
    dials++;
    setTimeout(() => {
      events.onReady();
      events.onEnd("GOAWAY");
    }, 1);
    const start = () => expect.unreachable();
    return { socket: { bytesRead: 0 } as Socket, setRef: () => {}, destroy: () => {}, start };
  };
  const client = new Client({ endpoints: ["a:1"], dialer });
  onTestFinished(() => client.close());
  const reading = client.call(KVService.range, {}, { deadlineMs: Date.now() + 2000 }).catch(String);
  await vi.advanceTimersByTimeAsync(2000);
  expect(await reading).toContain("deadline exceeded");
  expect(dials).toBeGreaterThan(5);
  expect(dials).toBeLessThan(16);
});

test("while one endpoint serves, a frozen one gets few attempts", async () => {
  const client = clientOf(["bad:1", "good:1"], (to) =>
    member(to === "bad:1" ? "frozen" : "healthy"),
  );
  watch(client).catch(() => {});
  await vi.advanceTimersByTimeAsync(60_000);
  expect(dials).toBeLessThanOrEqual(8);
});

test("clients that are refused together do not return together", async () => {
  const times: number[] = [];
  const refuse = (): Member => {
    times.push(Date.now());
    return member("refusing");
  };
  for (let count = 0; count < 100; count++) watch(clientOf(["only:1"], refuse)).catch(() => {});
  await vi.advanceTimersByTimeAsync(10_000);
  const retries = times.slice(100);
  const most = Math.max(...retries.map((ms) => retries.filter((other) => other === ms).length));
  expect(most).toBeLessThan(10);
  expect(retries.length).toBeLessThan(100 * 9);
});

async function nameWith(states: Record<string, Member["state"]>): Promise<Client> {
  const resolver = await import("../platform/name-resolver.ts");
  const found = Object.keys(states).map((address) => ({ address, family: 4 }));
  vi.spyOn(resolver, "addressesOf").mockResolvedValue(found);
  return clientOf(["name:1"], (address) => member(states[address] ?? expect.unreachable()));
}

test("each attempt has one address, and the next address does not wait for a frozen one", async () => {
  const client = await nameWith({ a: "frozen", b: "refusing", c: "frozen", d: "healthy" });
  const put = client.call(KVService.put, {}, { deadlineMs: Date.now() + 700, failsFast: true });
  for (let step = 0; step < 4; step++) {
    await vi.dynamicImportSettled();
    await vi.advanceTimersByTimeAsync(step % 2 === 0 ? 320 : 0);
  }
  await put;
  expect([dials, openLinks]).toEqual([4, 1]);
});

test("a call that fails fast does so after every address has refused", async () => {
  const client = await nameWith({ a: "refusing", b: "refusing" });
  await expect(client.call(KVService.put, {}, { failsFast: true })).rejects.toThrow("b refused");
  expect(dials).toBe(2);
});

test("the addresses of a name are tried in turn, and a lookup that timed out is not left pending", async () => {
  const resolver = await import("../platform/name-resolver.ts");
  const found = ["10.0.0.1", "10.0.0.2", "10.0.0.3"].map((address) => ({ address, family: 4 }));
  const system = vi.spyOn(resolver, "addressesOf").mockResolvedValue(found);
  const direct = vi.spyOn(resolver, "directAddressesOf").mockResolvedValue(found);
  const addresses = new EndpointAddresses();
  const find = () => addresses.next("name", false, new AbortController().signal);
  const firsts = [];
  for (let count = 0; count < 4; count++) firsts.push((await find()).address);
  expect(firsts).toEqual(["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.1"]);
  system.mockRejectedValueOnce(Object.assign(new Error("timeout"), { code: "EAI_AGAIN" }));
  await expect(find()).rejects.toThrow("timeout");
  await find();
  expect([system.mock.calls.length, direct.mock.calls.length]).toEqual([5, 1]);
});
