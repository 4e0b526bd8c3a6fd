// SPDX-License-Identifier: Apache-2.0

import { describe } from "vitest";
import { orLeftOut } from "../../../support/harness/left-out.ts";
import {
  calledEtcd,
  resolveServer,
  type ServerCommand,
} from "../../../support/harness/server-command.ts";

/**
 * `etcdx`, with etcd's defaults, unless CONFORMANCE_SUBJECT names another server: `etcd` for genuine
 * etcd 3.7.
 */
function chosenSubject(): ServerCommand | undefined {
  const wanted = process.env["CONFORMANCE_SUBJECT"];
  const command = resolveServer(wanted ?? "etcdx");
  if (command === undefined && wanted !== undefined) {
    throw new Error(`CONFORMANCE_SUBJECT=${wanted}: this server is not here`);
  }
  return command && calledEtcd(command);
}

const subject = chosenSubject();
const hasSubject = orLeftOut(subject !== undefined, "our server is not built");

/** The server under test; only available within a case. */
export function subjectCommand(): ServerCommand {
  if (subject === undefined) throw new Error("there is no subject, so no case should run");
  return subject;
}

/** A group of cases, skipped if there is no server to test. */
export function describeCases(title: string, body: () => void): void {
  describe.runIf(hasSubject)(title, body);
}

/** The same for slow cases, which run only if CONFORMANCE_SUBJECT is set. */
export function describeLongCases(title: string, body: () => void): void {
  const isNamed = process.env["CONFORMANCE_SUBJECT"] !== undefined;
  const isDue = orLeftOut(isNamed, "a step of CI: CONFORMANCE_SUBJECT names a server");
  describe.runIf(hasSubject && isDue)(title, body);
}
