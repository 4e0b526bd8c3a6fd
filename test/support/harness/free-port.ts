// SPDX-License-Identifier: Apache-2.0

import { randomInt } from "node:crypto";
import { createServer } from "node:net";

/** Below Linux's range for outgoing connections, so that no client takes the port. */
const portFirst = 11_000;
const portLimit = 32_000;
const attemptsMax = 50;
export const WORKERS_MAX = 4;
/** Each test worker has its own share of the ports. Scripts that run beside them have the share 0. */
const shares = WORKERS_MAX + 1;
const share = Number(process.env["VITEST_POOL_ID"] ?? 0) % shares;
/** A port given lately may not be in use yet. */
const recentMax = 1000;
const recent = new Set<number>();
/** The last four digits of the ports of `freeSeries`, which `freePort` leaves alone. */
const seriesFirst = 2000;
const seriesLimit = 2760;
const seriesPerShare = (seriesLimit - seriesFirst) / 2 / shares;
/** A worker needs more series than it has, so it takes them in turn. */
let nextSeries = randomInt(seriesPerShare);
const SERIES_APART = 10_000;
/** The fixed ports of etcd's robustness suite, which may run at the same time. */
const isReserved = (port: number): boolean => port >= 20_000 && port < 20_200;

/** Whether nothing listens on a port of 127.0.0.1 now. */
function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", () => resolve(false));
    probe.listen(port, "127.0.0.1", () => probe.close(() => resolve(true)));
  });
}

/**
 * A port of 127.0.0.1 on which nothing listens now. Another process can still take it first; a
 * caller that starts a server must then retry with another port.
 */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const port = portFirst + share + shares * randomInt((portLimit - portFirst) / shares);
    const end = port % SERIES_APART;
    if (recent.has(port) || isReserved(port) || (end >= seriesFirst && end < seriesLimit)) continue;
    recent.add(port);
    if (recent.size > recentMax) recent.delete(recent.values().next().value ?? 0);
    if (await isFree(port)) return port;
  }
  throw new Error(`no free port on 127.0.0.1 after ${attemptsMax} attempts`);
}

/**
 * A number such as 2380 for which 2380, 12380, 22380 and 32380 are free, and the next port after
 * each: `etcdx dev` and the manual use ports that way.
 */
export async function freeSeries(): Promise<number> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const end = seriesFirst + 2 * (share + shares * (nextSeries++ % seriesPerShare));
    const ports = [0, 1, 2, 3].map((at) => at * SERIES_APART + end);
    const free = await Promise.all(ports.flatMap((port) => [port, port + 1]).map(isFree));
    if (free.every(Boolean)) return end;
  }
  throw new Error(`no free series of ports on 127.0.0.1 after ${attemptsMax} attempts`);
}
