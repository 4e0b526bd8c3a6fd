// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../../base/error-text.ts";
import { goQuote } from "../../../base/go-quote.ts";
import { valueIn } from "../../../base/prometheus-text.ts";
import { errorCode } from "../../../base/system-error.ts";
import { type ClientOptions, httpGet } from "../../../client/index.ts";

export const RESIDENT_MEMORY = "process_resident_memory_bytes";

const METRICS_MS_MAX = 10_000;

/** The resident memory of the first endpoint's server in bytes, or why it is unknown. */
export async function residentMemory({
  endpoints,
  tls,
}: ClientOptions): Promise<number | { readonly problem: string }> {
  const [endpoint = ""] = endpoints;
  const base = /^https?:\/\//.test(endpoint) ? endpoint : `http://${endpoint}`;
  const url = `${base}/metrics`;
  try {
    const { text } = await httpGet(base, "/metrics", { tls, timeoutMs: METRICS_MS_MAX });
    return (
      valueIn(text.split("\n"), RESIDENT_MEMORY) ?? {
        problem: `could not find: ${RESIDENT_MEMORY}`,
      }
    );
  } catch (error) {
    return { problem: `fetch error: Get ${goQuote(url)}: ${reason(error, url)}` };
  }
}

function reason(error: unknown, url: string): string {
  if (errorCode(error) === "ECONNREFUSED") {
    return `dial tcp ${url.split("/")[2]}: connect: connection refused`;
  }
  return errorText(error);
}
