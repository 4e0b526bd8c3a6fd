// SPDX-License-Identifier: Apache-2.0

import { boolFlag, durationFlag, type Flags, int64Flag, listFlag, textFlag } from "./flag.ts";

const SECOND = 1_000_000_000n;

/** The flags of every command of etcdctl. */
export const globalFlags: Flags = {
  endpoints: listFlag("endpoints of the cluster, comma-separated", ["127.0.0.1:2379"]),
  debug: boolFlag("print all settings as ETCDCTL_ variables"),
  "write-out": textFlag("output format: fields, json, protobuf, simple or table", {
    char: "w",
    value: "simple",
    choices: ["fields", "json", "protobuf", "simple", "table"],
  }),
  hex: boolFlag("print byte strings and IDs in hexadecimal"),
  "dial-timeout": durationFlag("timeout for connecting", 2n * SECOND),
  "command-timeout": durationFlag("timeout for short-running commands", 5n * SECOND),
  "keepalive-time": durationFlag("interval between keepalive pings", 2n * SECOND),
  "keepalive-timeout": durationFlag("timeout for the response to a keepalive ping", 6n * SECOND),
  "max-request-bytes": int64Flag("maximum size of a request in bytes, 0 for 2 MiB"),
  "max-recv-bytes": int64Flag("maximum size of a response in bytes, 0 for 2 GiB"),
  "insecure-transport": boolFlag("do not use TLS unless another flag requires it", {
    value: true,
  }),
  "insecure-discovery": boolFlag("accept SRV records of servers without TLS", { value: true }),
  "insecure-skip-tls-verify": boolFlag(
    "skip verification of the server's certificate (for testing only)",
  ),
  cert: textFlag("client certificate file"),
  key: textFlag("client key file"),
  cacert: textFlag("CA bundle to verify the server's certificate with"),
  "auth-jwt-token": textFlag("JWT to authenticate with instead of a user and password"),
  user: textFlag("user[:password] to authenticate as; prompts if the password is missing"),
  password: textFlag("password to authenticate with; --user is then the name only"),
  "discovery-srv": textFlag("domain whose SRV records list the members", { char: "d" }),
  "discovery-srv-name": textFlag("suffix of the SRV service name"),
};
