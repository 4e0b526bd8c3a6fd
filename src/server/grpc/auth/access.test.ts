// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { TxnRequest } from "../../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../api/rpc-errors.ts";
import { AuthStore } from "../../../core/auth/index.ts";
import { openMemoryBackend } from "../../../core/backend/index.ts";
import { FakeCall } from "../testing/fake-call.ts";
import { accessOf } from "../testing/open-access.ts";

test("an anonymous caller is permitted only a transaction without keys", () => {
  const auth = new AuthStore(openMemoryBackend());
  auth.users.add({ name: "root", password: "", hashedPassword: "", options: { noPassword: true } });
  auth.users.grantRole("root", "root");
  auth.enable();
  const refusalOf = (txn: Parameters<typeof TxnRequest.encode>[0]) =>
    accessOf(auth).txn(new FakeCall(), TxnRequest.decode(TxnRequest.encode(txn)));
  const key = Buffer.from("k");
  expect(refusalOf({})).toBeUndefined();
  expect(refusalOf({ compare: [{ key }] })).toBe(rpcErrors.userEmpty);
  const nested = { requestTxn: { failure: [{ requestRange: { key } }] } };
  expect(refusalOf({ success: [nested] })).toBe(rpcErrors.userEmpty);
});
