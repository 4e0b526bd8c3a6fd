// SPDX-License-Identifier: Apache-2.0

/** Headings in the help of the client program. */
export const CtlGroup = {
  keyValue: "Key-value commands",
  maintenance: "Cluster maintenance commands",
  concurrency: "Concurrency commands",
  authentication: "Authentication commands",
  utility: "Utility commands",
} as const;

/** Headings in the help of the program for files. */
export const UtilGroup = {
  files: "Commands for files",
  utility: "Utility commands",
} as const;
