// SPDX-License-Identifier: Apache-2.0
//
// `member/observer-setup` is written before the learner is added. It marks the directory as an
// observer's, and has all that a later start needs from the cluster.

import { join } from "node:path";
import { makeDurableDirectory } from "../../base/durable-directory.ts";
import { errorText } from "../../base/error-text.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import { bool, list, object, oneOf, optional, type TypeOf, text } from "../../base/json-shape.ts";
import { writeSmallFile } from "../../base/small-file.ts";
import { readJsonObject } from "../../cli/json-file.ts";
import { dataPaths } from "../../member/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";

const ITEMS_MAX = 100;

const setupShape = object({
  format: oneOf(1),
  clusterId: text,
  peerUrl: text,
  voterUrls: list(text, ITEMS_MAX),
  /** The server's options that were taken from the cluster. */
  settings: list(object({ name: text, value: text }), ITEMS_MAX),
  /** Absent if unknown. Without `allowedHosts`, the voters use TLS but demand no client certificate. */
  clientPolicy: optional(object({ allowedHosts: optional(text) })),
  /** Keeps a service manager from adding the observer again. */
  hasLeft: bool,
});

export type Setup = TypeOf<typeof setupShape>;

export const memberDirectory = (dataDir: string): string => dataPaths(dataDir, undefined).member;
const pathOf = (dataDir: string): string => join(memberDirectory(dataDir), "observer-setup");

export function readSetup(dataDir: string): Setup | undefined {
  const path = pathOf(dataDir);
  if (new NodeDisk().stat(path) === undefined) return undefined;
  try {
    return setupShape(readJsonObject(path), path);
  } catch (cause) {
    const remedy =
      "run etcdx observe --leave --peer-url URL without --data-dir, move the directory member aside, and start again";
    throw new Error(`${errorText(cause)}; if the file is corrupt, ${remedy}`, { cause });
  }
}

export function writeSetup(dataDir: string, setup: Setup): void {
  const disk = new NodeDisk();
  makeDurableDirectory(disk, memberDirectory(dataDir), DIRECTORY_MODE);
  writeSmallFile(disk, pathOf(dataDir), `${JSON.stringify(setup)}\n`);
}
