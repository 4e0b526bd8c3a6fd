// SPDX-License-Identifier: Apache-2.0

/** Windows flushes only handles with write access; POSIX opens directories only for reading. */
export function syncOpenFlags(): "r" | "r+" {
  return process.platform === "win32" ? "r+" : "r";
}
