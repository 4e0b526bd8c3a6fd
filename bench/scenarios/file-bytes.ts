// SPDX-License-Identifier: Apache-2.0

import { metricIn, metricsText } from "../../test/support/harness/metrics.ts";

/** The size of a member's database file. etcdx's `dbSize` leaves out its index. */
export async function fileBytesOf(url: string): Promise<number> {
  const text = await metricsText(url);
  return (
    metricIn(text, "etcdx_store_file_bytes") || metricIn(text, "etcd_mvcc_db_total_size_in_bytes")
  );
}
