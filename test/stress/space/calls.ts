// SPDX-License-Identifier: Apache-2.0
// What an operator does about space.

import {
  AlarmRequest_AlarmAction as AlarmAction,
  KVService,
  MaintenanceService,
} from "../../../src/api/gen/etcdserverpb.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";
import { metricIn, metricsText } from "../../support/harness/metrics.ts";
import type { ServerProcess } from "../../support/harness/server-process.ts";

export const MIB = 2 ** 20;
export const LONG = { deadlineMs: 900_000 };

export async function compact(client: GrpcClient): Promise<void> {
  const { header } = await client.unary(KVService.range, { key: Uint8Array.of(0) });
  const request = { revision: header?.revision ?? 0, physical: true };
  await client.unary(KVService.compact, request, LONG).catch((error: unknown) => {
    if (!String(error).includes("has been compacted")) throw error;
  });
}

export async function alarmsOf(client: GrpcClient) {
  return (await client.unary(MaintenanceService.alarm, {})).alarms;
}

export async function disarm(client: GrpcClient): Promise<void> {
  for (const alarm of await alarmsOf(client))
    await client.unary(MaintenanceService.alarm, { ...alarm, action: AlarmAction.DEACTIVATE });
}

/** False if the disk has no space for the copy. */
export function defragment(client: GrpcClient): Promise<boolean> {
  return client.unary(MaintenanceService.defragment, {}, LONG).then(
    () => true,
    (error: unknown) => {
      if (/no space/i.test(String(error))) return false;
      throw error;
    },
  );
}

/** From the metrics of the alert EtcdNoSpaceForCopy; NaN for a server that lacks them. */
export async function sizesOf({ url }: ServerProcess) {
  const text = await metricsText(url);
  const value = (name: string): number => metricIn(text, name);
  const fileBytes = value("etcdx_store_file_bytes");
  const dataBytes = value("etcd_mvcc_db_total_size_in_use_in_bytes");
  return {
    fileBytes,
    dataBytes,
    pagesBytes: fileBytes - value("etcd_mvcc_db_total_size_in_bytes") + dataBytes,
    freeBytes: value("etcdx_disk_limit_bytes") - value("etcdx_disk_used_bytes"),
    snapshots: value("etcd_network_snapshot_receive_success"),
  };
}
