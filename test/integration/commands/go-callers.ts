// SPDX-License-Identifier: Apache-2.0

/** Omits the version and line number from the `caller` of log lines. etcd changes them in each release, and ours are fixed. */
export function withoutCallerPositions(text: string): string {
  return text.replace(/(?:@v[\d.]+)?(\/\w+\.go):\d+/g, "$1");
}
