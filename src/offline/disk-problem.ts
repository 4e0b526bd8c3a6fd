// SPDX-License-Identifier: Apache-2.0

import { DiskError } from "../base/contracts/disk.ts";
import { OperatingError } from "../base/operating-error.ts";

/** Runs disk operations; errors of the system become `OperatingError`s. */
export function attempt<T>(action: () => T): T {
  try {
    return action();
  } catch (cause) {
    if (!(cause instanceof DiskError)) throw cause;
    throw new OperatingError(`${diskProblem(cause)}; ${diskRemedy(cause)}`, { cause });
  }
}

const SYSTEM_TEXTS: Readonly<Record<string, string>> = {
  ENOENT: "it does not exist",
  EACCES: "permission denied",
  EPERM: "permission denied",
  EISDIR: "it is a directory, but should be a file",
  ENOTDIR: "part of the path is a file, but should be a directory",
  EIO: "input/output error",
};

export function diskProblem(error: DiskError): string {
  return `cannot ${error.operation} ${error.path}: ${diskCause(error)}`;
}

export function diskCause(error: DiskError): string {
  return SYSTEM_TEXTS[error.code ?? ""] ?? error.message;
}

export function diskRemedy(error: DiskError): string {
  if (error.code === "EACCES" || error.code === "EPERM") {
    return "run this command as the user of the member, or as root";
  }
  if (error.code === "EIO") return "check the disk, and use a copy";
  return "restore the missing files, or the whole data directory, from a copy";
}
