// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { KVService, TxnRequest } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import { NOBODY } from "../../core/apply/index.ts";
import type { ProposingCall } from "../grpc/index.ts";
import { LocalCalls, Metadata } from "../h2/index.ts";
import { Auditor } from "./auditor.ts";

const TXN = TxnRequest.encode({
  success: [{ requestPut: { key: "yes" } }],
  failure: [{ requestDeleteRange: { key: "no" } }],
});

function rig() {
  const lines: unknown[] = [];
  const auditor = new Auditor({
    config: { readPrefixes: [], onFailure: "drop" },
    log: { isWritable: true, add: (fields) => void lines.push(JSON.parse(`{${fields.slice(1)}}`)) },
    access: { isEnabled: false, caller: () => NOBODY, range: () => undefined },
    store: { listOfLease: () => ({ count: 1, first: [Buffer.from("leased")] }) },
    isUser: () => false,
  });
  return { auditor, lines };
}

/** The records of a transaction whose client leaves before its handler ends. */
function abandoned(end: (call: ProposingCall) => void): unknown[] {
  const { auditor, lines } = rig();
  const waiting: ProposingCall[] = [];
  const handler = (call: ProposingCall): void => void waiting.push(call);
  const methods = auditor.audited(new Map([[KVService.txn.path, { kind: "unary", handler }]]));
  const call = LocalCalls.of(methods, { unixMs: () => 0, monotonicMs: () => 0 }).begin(
    KVService.txn.path,
    { metadata: Metadata.of([]), peerAddress: "@", certificateName: "app", deadlineMs: undefined },
    { bufferedBytes: 0, onMessage: () => true, onEnd() {}, onReleased() {} },
  );
  call.send(TXN);
  call.halfClose();
  call.cancel();
  waiting.forEach(end);
  return lines;
}

test("a write that commits after its client has left has its real result", () => {
  const responses = [{ kind: "deleteRange", revision: 5, deleted: 1, previous: [] }] as const;
  const lines = abandoned((call) => {
    call.applied?.({ kind: "txn", revision: 5, succeeded: false, responses }, undefined);
    call.release();
  });
  expect(lines).toMatchObject([
    { key: "no", certificate: "app", deleted: 1, revision: 5, result: "ok" },
  ]);
});

test.each<[object, (call: ProposingCall) => void]>([
  [{ result: "unknown" }, (call) => call.release()],
  [{ result: "unknown" }, (call) => call.fail(rpcErrors.timeout.code, rpcErrors.timeout.message)],
  [{ result: "failed", error: "internal" }, (call) => call.fail(GrpcCode.internal, "a value")],
  [
    { result: "ok", branch: "unknown", revision: 5 },
    (call) =>
      call.applied?.({ kind: "responseTooLarge", storeRevision: 5, bytesMax: 1 }, undefined),
  ],
])("both branches are listed with %j", (fields, end) => {
  expect(abandoned(end)).toMatchObject([
    { key: "yes", ...fields },
    { key: "no", ...fields },
  ]);
});

test("an expiry that the next leader may commit names the keys of its lease", () => {
  const { auditor, lines } = rig();
  auditor.expired(1n, "tooManyRequests");
  auditor.expired(1n, "leaderFailed");
  expect(lines).toMatchObject([{ op: "lease.expire" }, { key: "leased", result: "unknown" }]);
});
