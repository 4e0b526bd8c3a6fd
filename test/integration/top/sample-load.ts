// SPDX-License-Identifier: Apache-2.0

import { type Load, LoadResponse, SlowRequest } from "../../../src/api/gen/etcdx.ts";
import { NOW_MS } from "./sample-cluster.ts";

const PERIOD_MS = 5000;
const REQUEST_COST = 16_384;
const SLOW_REQUESTS = 30;

type Rates = readonly [name: string, reads: number, writes: number, bytes: number];

const FOLDERS: readonly Rates[] = [
  ["/registry/pods/", 2600, 1300, 880_000_000],
  ["/registry/leases/", 400, 4600, 9_000_000],
  ["/registry/events/", 120, 2900, 7_200_000],
  ["shop/orders/", 2100, 1900, 1_900_000],
  ["/registry/endpointslices/", 310, 640, 21_000_000],
  ["/registry/configmaps/", 1900, 35, 11_000_000],
  ["live/", 1500, 950, 310_000],
  ["/registry/minions/", 280, 610, 6_400_000],
  ["/registry/secrets/", 640, 5, 2_300_000],
  ["", 900, 0, 90_000],
  ["shop/config/", 480, 1, 160_000],
  ["locks/", 35, 90, 4000],
  ["/registry/\x1b[2J/", 1, 0, 400],
];

const CLIENTS: readonly Rates[] = [
  ["10.0.0.21 controller", 3100, 200, 870_000_000],
  ["10.0.0.11 kube-apiserver", 2900, 5100, 54_310_400],
  ["10.0.0.12 kube-apiserver", 1400, 4300, 12_000_000],
  ["10.2.3.14 checkout", 1300, 1200, 1_100_000],
  ["10.2.7.10 orders", 1100, 1050, 900_000],
  ["10.2.1.12 frontend", 1250, 380, 260_000],
  ["10.2.9.11 stock", 170, 790, 85_000],
  ["10.0.0.30 grafana", 45, 0, 700_000],
  ["10.0.0.99", 1, 11, 9000],
];

function loadOf([name, reads, writes, bytes]: Rates): Load {
  const cost = bytes + REQUEST_COST * (reads + writes);
  return { name: Buffer.from(name), reads, writes, bytes, cost, overLimit: 0 };
}

function slowRequest(at: number): SlowRequest {
  const [beganMs, client] = [NOW_MS - 3000 - 67_000 * at, `10.0.0.${21 - (at % 2) * 10}:40312`];
  if (at % 2 === 0) {
    const tookMs = 312 + 23 * at;
    return SlowRequest.create({
      ...{ beganMs, tookMs, client, method: "/etcdserverpb.KV/Range" },
      request: 'key:"/registry/pods/" range_end:"/registry/pods0"',
      stages: `queue ${tookMs - 111}ms, read index 3ms, apply 108ms`,
      cause:
        "this member was busy with other requests: check its CPU usage, and requests for many keys",
    });
  }
  const tookMs = 1240 - 31 * (at - 1);
  return SlowRequest.create({
    ...{ beganMs, tookMs, client, method: "/etcdserverpb.KV/Put" },
    request: `key:"/registry/leases/kube-node-lease/node-${at}" value_size:310 `,
    stages: `queue 2ms, log ${(tookMs - 4) / 1000}s, apply 1ms, answer 1ms`,
    cause: "the disk was slow to store it: check etcd_disk_wal_fsync_duration_seconds",
  });
}

/** What a member tells after five seconds in which a controller listed all pods again and again. */
export const sampleLoad: LoadResponse = LoadResponse.create({
  periodMs: PERIOD_MS,
  total: loadOf(["", 11_266, 13_031, 939_364_400]),
  folders: FOLDERS.map(loadOf),
  clients: CLIENTS.map(loadOf),
  slowRequests: Array.from({ length: SLOW_REQUESTS }, (_, at) => slowRequest(at)),
});
