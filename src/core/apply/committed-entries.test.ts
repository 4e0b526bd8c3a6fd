// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Entries that etcd commits, although etcdx rejects the same requests from its own clients.

import { expect, test } from "vitest";
import { nestedIn } from "../../../test/support/harness/nested-txn.ts";
import { PutRequest, TxnRequest } from "../../api/gen/etcdserverpb.ts";
import { encodeText, escapeInvalidBytes } from "../../base/byte-text.ts";
import { WireError } from "../../base/wire-reader.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { openMemoryBackend, rowsByName } from "../backend/index.ts";
import { ClusterMembership } from "../membership/index.ts";
import { MvccStore } from "../mvcc/index.ts";
import {
  Applier,
  decodeRequest,
  NOBODY,
  type RequestKind,
  readRequest,
  spaceCost,
  writeRequest,
} from "./index.ts";

const LATIN_1 = "jos\udce9";

/** A message whose fields 1, 2 and so on have these texts. */
function texts(...values: string[]): Uint8Array {
  const writer = new WireWriter();
  for (const [at, value] of values.entries()) {
    writer.uint32(((at + 1) << 3) | 2);
    writer.bytes(encodeText(value));
  }
  return writer.copy();
}

function decoded(kind: RequestKind, message: Uint8Array, caller = NOBODY) {
  const writer = new WireWriter();
  writeRequest(writer, kind, message, { low: 1, high: 0 }, caller);
  return decodeRequest(writer.copy());
}

/** A state with authentication. Entries come from root, unless another user is given. */
function member() {
  const backend = openMemoryBackend();
  const store = new MvccStore(backend);
  const applier = new Applier(store, backend, new ClusterMembership(backend));
  const apply = (kind: RequestKind, message: Uint8Array, user = "root") => {
    const { request, caller } = decoded(kind, message, applier.auth.callerNamed(user));
    return applier.apply(request, 0, { caller, index: 1 }, 0);
  };
  apply("authUserAdd", texts("root"));
  apply("authUserGrantRole", texts("root", "root"));
  apply("authEnable", texts());
  return { backend, store, applier, apply };
}

test("names keep their bytes and their order, at any length that etcd stores", () => {
  const long = [1978, 1979, 1980, 1981, 32_768].map((length) => "n".repeat(length));
  const names = ["jos\udce8", LATIN_1, "jos\ufffd", ...long];
  const { backend, apply } = member();
  for (const name of names.toReversed()) {
    apply("authRoleAdd", texts(name));
    apply("authUserAdd", texts(name));
    apply("authUserGrantRole", texts(name, name));
    expect(apply("authUserGet", texts(name), name)).toEqual({ kind: "names", names: [name] });
  }
  expect(apply("authRoleList", texts())).toEqual({ kind: "names", names });
  const keys = rowsByName(backend, "authRoles").map(({ key }) => Buffer.from(key));
  expect(keys).toEqual(names.map(encodeText));
  for (const name of names) {
    expect(apply("authRoleDelete", texts(name))).toEqual({ kind: "done" });
    expect(apply("authUserGet", texts(name))).toEqual({ kind: "names", names: [] });
  }
  expect(rowsByName(backend, "authRoles")).toEqual([]);
});

test("a name that is not UTF-8 is rejected from clients, and escaped in output", () => {
  expect(() => readRequest("authUserGet", texts(LATIN_1))).toThrow("invalid UTF-8");
  expect(escapeInvalidBytes(`${LATIN_1}\u{1f4a9}`)).toBe("jos\\xe9\u{1f4a9}");
});

test("a key and a value of API v2 need not be UTF-8", () => {
  const entry = texts("", "PUT", `/1/${LATIN_1}`, LATIN_1).subarray(2);
  expect(decodeRequest(entry).request).toEqual({ kind: "v2Keys" });
});

test.each([
  ["a deep group", "9b06".repeat(50_000) + "9c06".repeat(50_000)],
  ["a group that ends with another number", "9b06a406"],
  ["a group with field 0", "9b0600019c06"],
  ["a varint of 70 bits", "9806ffffffffffffffffff7f"],
  ["a field number of 30 bits", "8a808080100178"],
])("an unknown field is skipped if it is %s", (_, hex) => {
  const put = Buffer.from(PutRequest.encode({ key: "k" }));
  const message = Buffer.concat([put, Buffer.from(hex, "hex")]);
  expect(decoded("put", message)).toEqual(decoded("put", put));
  expect(() => readRequest("put", message)).toThrow(WireError);
});

test("a transaction is applied at a depth that exceeds the stack", () => {
  const failure = [{ requestPut: { key: "k" } }];
  const message = nestedIn(
    20_000,
    TxnRequest.encode({ compare: [{ key: "k", version: 1 }], failure }),
  );
  const { store, applier, apply } = member();
  const { request } = decoded("txn", message);
  expect([applier.isSmall(request), spaceCost(request)]).toEqual([true, 257]);
  expect(apply("txn", message, "nobody")).toEqual({ kind: "error", error: "permissionDenied" });
  for (const _ of ["puts the key", "finds it"]) expect(apply("txn", message).kind).toBe("txn");
  expect(store.currentRevision).toBe(2);
  expect(() => readRequest("txn", message)).toThrow("recursion depth");
});
