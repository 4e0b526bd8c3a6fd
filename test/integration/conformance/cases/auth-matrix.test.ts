// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Every call as every caller, compared with the answers of genuine etcd
// (test/integration/conformance/auth-matrix).

import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import * as services from "../../../../src/api/gen/etcdserverpb.ts";
import { type Answers, askEverything } from "../auth-matrix/answers.ts";
import { calls } from "../auth-matrix/calls.ts";
import { AuthWorld, callers } from "../auth-matrix/world.ts";
import { CertificatePort } from "../subjects/certificate-port.ts";
import { withFreshStore } from "../subjects/store.ts";
import { describeCases } from "../subjects/subject.ts";

const recorded: Answers = JSON.parse(
  readFileSync(new URL("../auth-matrix/recorded.json", import.meta.url), "utf8"),
);
/** Our server's error for methods that it does not implement. */
const NOT_BUILT = /^UNIMPLEMENTED etcdx: /;
/**
 * Etcd's errors for requests that it checks before the caller; our server checks the caller first.
 */
const REQUEST_FIRST =
  /^INVALID_ARGUMENT etcdserver: (?:key is not provided|given member URLs are invalid)$/;

/** The answer expected from our server. */
function callerFirst(call: string, caller: string): string | undefined {
  const answer = recorded[call]?.[caller];
  if (answer === undefined || !REQUEST_FIRST.test(answer) || caller === "root") return answer;
  const isForRoot = call === "add a member";
  if (!isForRoot && caller !== "bad token") return answer;
  return recorded["remove a member"]?.[caller];
}

test("every method of etcd's API has calls in the matrix", () => {
  const paths = Object.entries(services)
    .filter(([name]) => name.endsWith("Service"))
    .flatMap(([, service]) => Object.values(service as Record<string, { path: string }>))
    .map(({ path }) => path);
  const called = new Set(calls.map(({ method }) => method.path));
  // Watches are refused in an answer, not with a status, so they are tested separately.
  called.add(services.WatchService.watch.path);
  expect(paths.filter((path) => !called.has(path))).toEqual([]);
});

describeCases("what everybody may do", () => {
  test("O-auth-2 every call is answered to every caller as etcd answers it", async () => {
    const port = await CertificatePort.create(["--bcrypt-cost=4"]);
    const certified = await port.client("certificate");
    onTestFinished(() => {
      certified.close();
      port.dispose();
    });
    await withFreshStore(async ({ client }) => {
      const answers = await askEverything(await AuthWorld.open(client, certified));
      const differences = Object.entries(answers).flatMap(([call, heard]) =>
        callers
          .filter((caller) => !NOT_BUILT.test(heard[caller] ?? ""))
          .filter((caller) => heard[caller] !== recorded[call]?.[caller])
          .filter((caller) => heard[caller] !== callerFirst(call, caller))
          .map((caller) => `${call}, ${caller}: ${heard[caller]} | ${recorded[call]?.[caller]}`),
      );
      expect(differences).toEqual([]);
    }, port.options);
  });
});
