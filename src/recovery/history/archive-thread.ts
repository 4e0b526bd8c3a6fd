// SPDX-License-Identifier: Apache-2.0
//
// The thread that replays an archive for a command that reads it.

import { type Outcome, outcomeOf } from "../../member/conversion/describe-failure.ts";
import type { WorkHooks } from "../../member/conversion/work-thread.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { serveParentThread } from "../../platform/worker-thread.ts";
import { ArchiveCursor } from "./archive-cursor.ts";

const cursor = new ArchiveCursor(new NodeDisk(), (...given) => parent.notify("report", ...given));

function callCursor(method: keyof ArchiveCursor, args: unknown[]): Promise<Outcome<unknown>> {
  return outcomeOf([], async () => Reflect.apply(cursor[method], cursor, args));
}

const calls = { callCursor };
export type ArchiveCalls = typeof calls;

const parent = serveParentThread<Pick<WorkHooks, "report">>(calls);
