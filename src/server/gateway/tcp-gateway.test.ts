// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import { afterEach, expect, test } from "vitest";
import { freePort } from "../../../test/support/harness/free-port.ts";
import { type Logger, silentLogger } from "../../base/contracts/logger.ts";
import { Remotes } from "./remotes.ts";
import { TcpGateway } from "./tcp-gateway.ts";

const closers: (() => unknown)[] = [];

afterEach(async () => {
  for (const close of closers.splice(0)) await close();
});

/** A server that sends its name and then echoes its input; returns its address. */
async function speaker(name: string, port = 0): Promise<string> {
  const server: Server = createServer((socket) => {
    socket.write(`${name}: `);
    socket.on("error", () => {}).pipe(socket);
  });
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  closers.push(() => server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function gatewayTo(remotes: Remotes, logger = silentLogger): Promise<number> {
  const options = { remotes, logger, clientsMax: 100 };
  const gateway = new TcpGateway(options);
  closers.push(() => gateway.close());
  return gateway.listen("127.0.0.1:0");
}

/** The answer to a text, with the sending side closed after it. */
async function say(port: number, text: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  let answer = "";
  socket.on("data", (chunk) => {
    answer += chunk;
  });
  socket.on("error", () => {});
  socket.end(text);
  await new Promise((resolve) => socket.once("close", resolve));
  return answer;
}

function equal(...addresses: readonly string[]): Remotes {
  const remotes = addresses.map((address) => ({ address, priority: 0, weight: 0 }));
  return new Remotes(remotes, 60_000, () => 0);
}

test("clients are passed on in turn, and dead servers are left out", async () => {
  const [one, two] = [await speaker("one"), await speaker("two")];
  const port = await gatewayTo(equal(one, "127.0.0.1:1", two));
  const answers = await Promise.all(["a", "b", "c", "d"].map((text) => say(port, text)));
  expect(answers.map((answer) => answer.slice(-1))).toEqual(["a", "b", "c", "d"]);
  expect(new Set(answers.map((answer) => answer.slice(0, 3)))).toEqual(new Set(["one", "two"]));
});

test("a failed server gets clients again after the gateway's own probe has reached it", async () => {
  const later = await freePort();
  const servers = [`127.0.0.1:${later}`, await speaker("spare")];
  const remotes = servers.map((address, priority) => ({ address, priority, weight: 0 }));
  const activated = Promise.withResolvers<void>();
  const logger: Logger = {
    enabled: () => true,
    log: (_, __, message) => void (message === "activated" && activated.resolve()),
  };
  const port = await gatewayTo(new Remotes(remotes, 0, () => 0), logger);
  expect(await say(port, "a")).toBe("spare: a");
  await speaker("first", later);
  await activated.promise;
  expect(await say(port, "b")).toBe("first: b");
});

test("without a server that works, a client is let go at once", async () => {
  expect(await say(await gatewayTo(equal("127.0.0.1:1")), "hello")).toBe("");
});

test("priority comes before weight, and clients try a failed server again only if none works", () => {
  const remote = (address: string, priority: number, weight: number) => ({
    ...{ address, priority, weight },
  });
  let chance = 0;
  const servers = [remote("far", 2, 100), remote("light", 1, 1), remote("heavy", 1, 3)];
  const remotes = new Remotes(servers, 1000, () => chance);
  const pick = (value = 0, ...tried: string[]): string | undefined => {
    chance = value;
    return remotes.pick(tried)?.address;
  };
  expect([pick(), pick(0.3), pick(0.99)]).toEqual(["light", "heavy", "heavy"]);
  expect(remotes.report("light", false)).toBe(true);
  remotes.report("heavy", false);
  expect([pick(), pick(0.5)]).toEqual(["far", "far"]);
  remotes.report("far", false);
  expect([pick(), pick(0, "light", "heavy")]).toEqual(["light", "far"]);
  expect(pick(0, "light", "heavy", "far")).toBeUndefined();
});

test("the only server gets clients as soon as it has restarted", async () => {
  const later = await freePort();
  const port = await gatewayTo(equal(`127.0.0.1:${later}`));
  expect(await say(port, "a")).toBe("");
  await speaker("only", later);
  expect(await say(port, "b")).toBe("only: b");
});
