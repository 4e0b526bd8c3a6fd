// SPDX-License-Identifier: Apache-2.0

/** The file for `--client-config`. */
export const CLIENT_FILE = "client.json";

export function jsonText(value: object): string {
  return `${JSON.stringify(value, undefined, 2)}\n`;
}

/** @param paths relative to the client file */
export function clientFileText(
  endpoints: readonly string[],
  paths: { readonly cacert: string; readonly cert?: string; readonly key?: string },
): string {
  return jsonText({ endpoints, ...paths });
}
