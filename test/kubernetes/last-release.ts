// SPDX-License-Identifier: Apache-2.0
//
// The last release on the node, built from the repository's history.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { orLeftOut } from "../support/harness/left-out.ts";
import { commitOf } from "../support/harness/release-commit.ts";
import { importEtcdx } from "./node/images.ts";
import { ROOT, shell } from "./node/programs.ts";

export const RELEASED = "0.11.0";
export const RELEASED_COMMIT: string = commitOf(RELEASED);
const GIT = ["-C", ROOT, "-c", "safe.directory=*"];

export function hasLastRelease(): boolean {
  return orLeftOut(
    spawnSync("git", [...GIT, "cat-file", "-e", RELEASED_COMMIT]).status === 0,
    `this clone lacks the commit ${RELEASED_COMMIT}`,
  );
}

/** Imports the image `etcdx:COMMIT`, and returns the built checkout. */
export async function importLastRelease(): Promise<string> {
  const checkout = `/var/tmp/${RELEASED_COMMIT}`;
  if (existsSync(`${checkout}/dist`)) return checkout;
  await shell(`mkdir -p ${checkout} && cd ${checkout}
    git '${GIT.join("' '")}' archive ${RELEASED_COMMIT} | tar -x
    ln -sfn '${ROOT}/node_modules' node_modules && node scripts/build.ts`);
  await importEtcdx(checkout, RELEASED_COMMIT, [`etcdx:${RELEASED_COMMIT}`]);
  return checkout;
}
