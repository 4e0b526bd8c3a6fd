// SPDX-License-Identifier: Apache-2.0

/**
 * On Windows, LMDB does not keep the flush mark that crash recovery relies on, and its open files
 * cannot be renamed, which defragmentation and Raft snapshots need.
 * @throws {Error} there
 */
export function requireServerPlatform(): void {
  if (process.platform !== "win32") return;
  throw new Error(
    "the etcdx server does not run on Windows: run it in WSL 2 (wsl --install), with its data " +
      "on the Linux file system; ctl, top and the client library work here",
  );
}
