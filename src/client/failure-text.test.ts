// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { GrpcCode } from "../api/rpc-errors.ts";
import { failureAdvice, failureText } from "./failure-text.ts";
import { RpcError } from "./index.ts";

const dialling = 'connection error: desc = "transport: Error while dialing: ';
const handshake = 'connection error: desc = "transport: authentication handshake failed: ';

test.each([
  [`${dialling}dial tcp 10.0.0.1:2379: connect: connection refused"`, "connection refused"],
  [`${dialling}dial tcp: lookup n1: no such host"`, "no such host"],
  [
    `${handshake}tls: failed to verify certificate: x509: certificate signed by unknown authority"`,
    "the server's certificate is signed by an unknown CA",
  ],
  [`${handshake}remote error: tls: unrecognized name"`, "unrecognized name"],
  ['connection error: desc = "error reading server preface: EOF"', "the server requires TLS"],
  ["context deadline exceeded", "timed out"],
  ["etcdserver: user name is empty", "authentication is enabled"],
  ["etcdserver: something else", "something else"],
])("%s", (details, expected) => {
  expect(failureText(new RpcError(GrpcCode.unavailable, details))).toBe(expected);
});

test("a remedy follows where there is room for it", () => {
  const error = new RpcError(GrpcCode.invalidArgument, "etcdserver: user name is empty");
  expect(failureAdvice(error)).toBe("authentication is enabled: log in with --user NAME");
});
