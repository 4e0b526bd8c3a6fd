// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { KVService, WatchResponse } from "../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../api/rpc-errors.ts";
import { stallErrors } from "../api/stall-errors.ts";
import { Client } from "./client.ts";
import { EndpointAddresses } from "./endpoint-addresses.ts";
import { RpcError } from "./errors.ts";
import type { CallEnd, Transport } from "./transport.ts";
import { WatchStream } from "./watch-stream.ts";

const ERRORS = {
  leaderless: rpcErrors.noLeader,
  learner: rpcErrors.notSupportedForLearner,
  stalled: stallErrors.write,
};

interface Member {
  state: "healthy" | keyof typeof ERRORS;
  puts: number;
  watches: number;
}

const member = (state: Member["state"] = "healthy"): Member => ({ state, puts: 0, watches: 0 });
let openLinks = 0;
let dials = 0;

/** A client whose dials of an endpoint reach the member that `choose` returns. */
function clientOf(
  endpoints: string[],
  choose: (endpoint: string) => Member,
  seeksLeader = false,
): Client {
  const dialer: Transport = ({ endpoint }, _settings, events) => {
    const reached = choose(endpoint.text);
    const socket = { bytesRead: 0 };
    let isOpen = true;
    dials++;
    openLinks++;
    queueMicrotask(events.onReady);
    return {
      socket: socket as Socket,
      setRef: () => {},
      destroy: () => {
        if (isOpen) openLinks--;
        isOpen = false;
      },
      start: ({ kind, metadata }, sink) => {
        let isOver = false;
        const end = (how: CallEnd): void => {
          if (!isOver) queueMicrotask(() => sink.end(how));
          isOver = true;
        };
        const { state } = reached;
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
        return { write: () => {}, buffered: () => {}, end };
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
  [openLinks, dials] = [0, 0];
});
afterEach(() => void vi.useRealTimers());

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
  expect([dials - before, only.watches, openLinks]).toEqual([12, 1, 1]);
});

test("the addresses of a name are tried in turn, and a lookup that timed out is not left pending", async () => {
  const resolver = await import("../platform/name-resolver.ts");
  const found = ["10.0.0.1", "10.0.0.2", "10.0.0.3"].map((address) => ({ address, family: 4 }));
  const system = vi.spyOn(resolver, "addressesOf").mockResolvedValue(found);
  const direct = vi.spyOn(resolver, "directAddressesOf").mockResolvedValue(found);
  onTestFinished(() => void vi.restoreAllMocks());
  const addresses = new EndpointAddresses();
  const find = () => addresses.find("name", false, new AbortController().signal);
  const firsts = [];
  for (let count = 0; count < 4; count++) {
    firsts.push((await find())[0]?.address);
    addresses.avoid(firsts.at(-1));
  }
  expect(firsts).toEqual(["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.1"]);
  system.mockRejectedValueOnce(Object.assign(new Error("timeout"), { code: "EAI_AGAIN" }));
  await expect(find()).rejects.toThrow("timeout");
  await find();
  expect([system.mock.calls.length, direct.mock.calls.length]).toEqual([5, 1]);
});
