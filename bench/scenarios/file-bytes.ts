// SPDX-License-Identifier: Apache-2.0

/** The size of a member's database file. etcdx's `dbSize` leaves out its index. */
export async function fileBytesOf(url: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  const value = (name: string): number => Number(new RegExp(`^${name} (.*)$`, "m").exec(text)?.[1]);
  return value("etcdx_store_file_bytes") || value("etcd_mvcc_db_total_size_in_bytes");
}
