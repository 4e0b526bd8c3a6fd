// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Terminal } from "../../cli/terminal/terminal.ts";
import { runServerProgram } from "./programs.ts";

/** The error of a program that does not start. */
async function refusalOf(program: string, flags: string): Promise<string> {
  let said = "";
  const terminal: Terminal = {
    out: () => {},
    error: (text) => {
      const line = Buffer.from(text).toString();
      if (!line.startsWith("{")) said += line;
    },
    read: () => undefined,
    line: () => undefined,
    input: async function* () {},
    errorColumns: () => undefined,
    inIsTerminal: () => false,
    outIsTerminal: () => false,
  };
  const words = [program, "start", ...flags.split(" ")];
  expect(await runServerProgram(words, true, terminal)).toBe(1);
  return said.trimEnd();
}

test.each([
  ["--resolver-prefix=a", "invalid resolver-ttl 0"],
  ["--resolver-ttl=5", 'invalid resolver-prefix ""'],
  [
    "--resolver-prefix=a --resolver-ttl=5 --advertise-client-url=",
    'invalid advertise-client-url ""',
  ],
  [
    "--auto-tls --self-signed-cert-validity=0",
    "selfSignedCertValidity is invalid,it should be greater than 0",
  ],
  [
    "--tls-min-version=TLS1.1",
    'tls-min-version is invalid: unexpected TLS version "TLS1.1" (must be one of: TLS1.2, TLS1.3)',
  ],
  [
    "--tls-min-version=TLS1.3 --tls-max-version=TLS1.2",
    "min version (TLS1.3) is greater than max version (TLS1.2)",
  ],
  [
    "--tls-min-version=TLS1.3 --listen-cipher-suites=TLS_RSA_WITH_AES_128_CBC_SHA",
    "cipher suites cannot be configured when only TLS1.3 is enabled",
  ],
  ["--auto-tls --listen-cipher-suites=no", 'unexpected TLS cipher suite "no"'],
  ["--listen-addr=no", "listen tcp: address no: missing port in address"],
  ["--endpoints=", "etcdclient: no available endpoints"],
  ["--cert=x", "KeyFile and CertFile must both be present[key: , cert: x]"],
  ["--cert-file=x", "KeyFile and CertFile must both be present[key: , cert: x]"],
  ["--cacert=/no/file", "open /no/file: no such file or directory"],
  [
    "--max-send-bytes=9 --max-recv-bytes=3",
    "gRPC message recv limit (3 bytes) must be greater than send limit (9 bytes)",
  ],
])("grpc-proxy: %s is refused", async (flags, text) => {
  expect(await refusalOf("grpc-proxy", flags)).toBe(text);
});

test.each([
  ["--endpoints=", "no endpoints found"],
  ["--endpoints=127.0.0.1:1,member", 'error parsing endpoint "member"'],
  ["--endpoints=http://127.0.0.1", 'error parsing endpoint "127.0.0.1"'],
  ["--endpoints=127.0.0.1:99999", 'error parsing endpoint "127.0.0.1:99999"'],
  ["--endpoints=:1", 'error parsing endpoint ":1"'],
  ["--listen-addr=no", "--listen-addr no: use host:port"],
  ["--listen-addr=http://127.0.0.1:1", "--listen-addr http://127.0.0.1:1: use host:port"],
  ["--listen-addr=::1:1", "--listen-addr ::1:1: use host:port"],
  [
    "--endpoints=127.0.0.1:1,127.0.0.1:5 --listen-addr=localhost:5",
    "SRV or endpoint (127.0.0.1:5->127.0.0.1:5) should not resolve to the gateway listen addr (localhost:5)",
  ],
  [
    "--endpoints=127.0.0.1:1 --listen-addr=192.0.2.1:9",
    "cannot listen on http://192.0.2.1:9: cannot assign requested address: use one of this machine, or 0.0.0.0 for all",
  ],
])("gateway: %s is refused", async (flags, text) => {
  expect(await refusalOf("gateway", flags)).toBe(`Error: ${text}`);
});
