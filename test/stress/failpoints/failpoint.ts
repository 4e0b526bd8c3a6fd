// SPDX-License-Identifier: Apache-2.0
//
// Stands in for src/base/failpoint.ts in the build for tests: gofail's failpoints, set by the variables
// GOFAIL_HTTP and GOFAIL_FAILPOINTS.

import { writeSync } from "node:fs";
import { getEnvironmentData, setEnvironmentData, Worker } from "node:worker_threads";
import type * as published from "../../../src/base/failpoint.ts";
import type { Failpoint } from "../../../src/base/failpoint-names.ts";
import { threadUrl } from "../../../src/base/thread-url.ts";
import { blockFor, waitWhile } from "../../../src/base/wait-while.ts";
import { type GofailSetup, Heard } from "./gofail-setup.ts";
import { heldSession } from "./held-session.ts";
import { FailpointTable } from "./table.ts";
import { parseSettings, Step } from "./terms.ts";

/** Under this key every thread finds the table of the process. */
const KEY = "etcdx failpoints";
const table = openTable();

function openTable(): FailpointTable | undefined {
  const known = getEnvironmentData(KEY);
  if (known instanceof SharedArrayBuffer) return new FailpointTable(known);
  const { GOFAIL_HTTP: address = "", GOFAIL_FAILPOINTS: settings = "" } = process.env;
  if (address === "" && settings === "") return undefined;
  const created = new FailpointTable();
  setEnvironmentData(KEY, created.memory);
  for (const [name, terms] of parseSettings(settings) ?? end(`bad failpoints: ${settings}`)) {
    // As with gofail, others may have more of them.
    if (created.has(name) && !created.set(name, terms)) end(`bad failpoint: ${name}=${terms}`);
  }
  if (address !== "") serve(created, address, settings);
  // A child process, such as the one for backups, would fail to listen on the same address.
  delete process.env["GOFAIL_HTTP"];
  return created;
}

/** A thread of its own answers, even while all others sleep. Returns when it does. */
function serve({ memory }: FailpointTable, address: string, settings: string): void {
  const heard = new Int32Array(new SharedArrayBuffer(4));
  const workerData: GofailSetup = { memory, address, settings, heard };
  new Worker(threadUrl("gofail-thread", import.meta.url), { workerData }).unref();
  waitWhile(heard, 0, Heard.nothing);
  if (heard[0] === Heard.failure) end(`no failpoints at ${address}: the address cannot be used`);
}

function end(message: string): never {
  writeSync(2, `${message}\n`);
  process.exit(1);
}

/** Does what the failpoint is set to, except that it returns the milliseconds of a sleep. */
function turn(name: Failpoint): number {
  const [step, number] = table?.takeTurn(name) ?? [Step.end, 0];
  if (step === Step.print) writeSync(1, `failpoint print: ${name}\n`);
  if (step === Step.panic) panic(name);
  return step === Step.sleep ? number : 0;
}

/** Nothing in the process runs after it, as after a panic in Go. */
function panic(name: Failpoint): void {
  if (table !== undefined) waitWhile(table.answering, 0, 1);
  writeSync(2, `panic: failpoint panic: ${name}\n`);
  process.kill(process.pid, "SIGKILL");
  blockFor(Number.POSITIVE_INFINITY);
}

export const failpoint: typeof published.failpoint = (name, isHere) => {
  if (table === undefined || isHere?.() === false) return;
  const sleepMs = turn(name);
  if (sleepMs > 0) blockFor(sleepMs);
};

export const commitsBatch: typeof published.commitsBatch = (waits) =>
  waits || table?.isSet("compactAfterCommitBatch") === true;

export const heldWatch: typeof published.heldWatch = (session) =>
  table === undefined ? session : heldSession(session, () => turn("beforeSendWatchResponse"));
