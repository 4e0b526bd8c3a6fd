// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { parseEndpoint } from "./endpoint.ts";

test.each([
  ["127.0.0.1:2379", "dns:127.0.0.1:2379", "127.0.0.1", "optional"],
  ["http://m1.example:2379", "dns:m1.example:2379", "m1.example", "none"],
  ["HTTP://m1.example:2379", "dns:m1.example:2379", "m1.example", "none"],
  ["https://me:secret@m1.example:2379", "dns:m1.example:2379", "m1.example", "required"],
  ["https://m1.example:2379/path", "dns:m1.example:2379", "m1.example", "required"],
  ["[::1]:2379", "dns:[::1]:2379", "::1", "optional"],
  ["https://[fe80::1]:1", "dns:[fe80::1]:1", "fe80::1", "required"],
  ["unix:///run/etcd.sock", "unix:/run/etcd.sock", "etcd.sock", "optional"],
  ["unix:etcd.sock", "unix:etcd.sock", "etcd.sock", "optional"],
  ["unixs:///run/etcd.sock", "unix:/run/etcd.sock", "etcd.sock", "required"],
  ["unixs://127.0.0.1:0", "unix:127.0.0.1:0", "127.0.0.1", "required"],
  ["unixs://[::1]:0", "unix:[::1]:0", "::1", "required"],
])("%s", (text, target, host, security) => {
  expect(parseEndpoint(text)).toMatchObject({ text, target, host, security });
});
