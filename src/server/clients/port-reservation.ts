// SPDX-License-Identifier: Apache-2.0
//
// Client threads share their ports by SO_REUSEPORT, and the kernel would let the threads of another
// process join them. So the ports are first bound exclusively, which fails if they are in use. From
// the release of that binding until the threads listen, a lock keeps other members from doing the
// same. The lock is an abstract unix socket: like a port, it belongs to the network namespace and
// disappears with its process.

import { createServer, type Server } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { errorCode } from "../../base/system-error.ts";
import type { MemberUrl } from "../config/index.ts";
import { ListenError, type Listener, listen } from "../net/index.ts";
import type { ClientUrls } from "./client-ports.ts";

/** How long to wait for a member that starts on the same port number of another address. */
const LOCK_WAIT_MS_MAX = 60_000;
const LOCK_RETRY_MS = 20;

/**
 * Runs `start`, which has to listen on the given TCP URLs; port 0 is replaced by a free port.
 * Rejects with a `ListenError` if an address is in use or is given for two purposes.
 */
export async function withReservedPorts<T>(
  urls: ClientUrls,
  reusePort: boolean,
  start: (urls: ClientUrls) => Promise<T>,
): Promise<T> {
  const probes: Listener[] = [];
  const locks: Server[] = [];
  const release = () => Promise.all(probes.map((probe) => probe.close()));
  const reserve = async (group: readonly MemberUrl[]): Promise<MemberUrl[]> => {
    // One address may be named with two schemes.
    const ports = new Map<string, number>();
    for (const { host, text } of group) {
      if (ports.has(host)) continue;
      const url = text.replace(/^https:/, "http:");
      const probe = await listen({ givenUrl: text, url, reusePort, onSocket: (s) => s.destroy() });
      probes.push(probe);
      ports.set(host, probe.port);
    }
    return group.map((url) => (url.port === 0 ? withPort(url, ports.get(url.host) ?? 0) : url));
  };
  try {
    const reserved = {
      clients: await reserve(urls.clients),
      http: await reserve(urls.http),
      metrics: await reserve(urls.metrics),
    };
    // In ascending order, so that two members never wait for each other.
    const byPort = new Map(probes.toSorted((a, b) => a.port - b.port).map((p) => [p.port, p]));
    for (const probe of reusePort ? [] : byPort.values()) locks.push(...(await lock(probe)));
    await release();
    return await start(reserved);
  } finally {
    await release();
    for (const held of locks) held.close();
  }
}

/** No lock where abstract sockets are unavailable: other systems than Linux, or a sandbox. */
async function lock({ port, url }: Listener): Promise<Server[]> {
  if (process.platform !== "linux") return [];
  const deadlineMs = performance.now() + LOCK_WAIT_MS_MAX;
  while (performance.now() < deadlineMs) {
    const server = createServer((socket) => socket.destroy());
    const error = await new Promise((resolve) => {
      server.once("error", resolve).listen(`\0etcdx-port-${port}`, () => resolve(undefined));
    });
    if (errorCode(error) !== "EADDRINUSE") return error === undefined ? [server] : [];
    await delay(LOCK_RETRY_MS);
  }
  throw new ListenError(url, "address already in use: another member is starting on this port");
}

function withPort(url: MemberUrl, port: number): MemberUrl {
  const host = url.host.replace(/:0$/, `:${port}`);
  return { ...url, port, host, text: url.text.replace(url.host, host) };
}
