// SPDX-License-Identifier: Apache-2.0

const SCRAPE_MS_MAX = 60_000;

/** A server's `/metrics`. The address is a URL, or `host:port` for plain HTTP. */
export async function metricsText(address = "", timeoutMs = SCRAPE_MS_MAX): Promise<string> {
  const url = address.includes("://") ? address : `http://${address}`;
  return (await fetch(`${url}/metrics`, { signal: AbortSignal.timeout(timeoutMs) })).text();
}

/** The sum of a metric's series that have these labels; NaN if there is no such series. */
export function metricIn(text: string, name: string, labels: Record<string, string> = {}): number {
  const wanted = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
  const values = [...text.matchAll(new RegExp(`^${name}(?:\\{(.*)\\})? (\\S+)$`, "gm"))]
    .filter(([, found]) => wanted.every((pair) => `,${found}`.includes(`,${pair}`)))
    .map(([, , value]) => Number(value?.replace("Inf", "Infinity")));
  return values.length === 0 ? Number.NaN : values.reduce((sum, value) => sum + value);
}

/** Scrapes a server for one value of `metricIn`. */
export async function readMetric(
  address: string | undefined,
  name: string,
  labels: Record<string, string> = {},
): Promise<number> {
  return metricIn(await metricsText(address), name, labels);
}
