// SPDX-License-Identifier: Apache-2.0

/**
 * The URL of a thread's module, next to the module that starts it. Built programs are CommonJS or
 * ES modules, with threads always as ES modules; sources are run directly.
 */
export function threadUrl(name: string, starterUrl: string): URL {
  const url = new URL(`./${name}${starterUrl.endsWith(".ts") ? ".ts" : ".js"}`, starterUrl);
  const flags = [...process.execArgv, process.env["NODE_OPTIONS"] ?? ""];
  if (!flags.some((flag) => /(?:^|\s)--input[-_]type\b/.test(flag))) return url;
  // Threads inherit that flag, with which Node rejects a file as the entry point, but not an import.
  return new URL(`data:text/javascript,${encodeURIComponent(`import ${JSON.stringify(url)}`)}`);
}
