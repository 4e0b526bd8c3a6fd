// SPDX-License-Identifier: Apache-2.0

import { type HttpGetOptions, httpGet } from "../../client/index.ts";

/** True if the member's `/health` reports no leader. Logins fail without one. */
export async function knowsNoLeader(endpoint: string, options: HttpGetOptions): Promise<boolean> {
  const response = await httpGet(endpoint, "/health", options).catch(() => undefined);
  return response?.text.includes("NO LEADER") === true;
}
