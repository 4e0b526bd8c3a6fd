// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { clientPolicy, commandLineFlags, renewedPolicy } from "./client-policy.ts";

const MUTUAL = "etcd --client-cert-auth --trusted-ca-file ca --peer-trusted-ca-file=ca";
const HOSTS = "--client-cert-allowed-hostname a,b";

test.each([
  [`${MUTUAL} ${HOSTS}`, { allowedHosts: "a,b" }],
  [MUTUAL, undefined],
  [`${MUTUAL} ${HOSTS} --client-crl-file=revoked`, undefined],
  [`${MUTUAL} ${HOSTS} -trusted-ca-file other`, undefined],
  [`${MUTUAL} ${HOSTS} --client-cert-auth=false`, undefined],
])("%s shows the policy %j", async (line, policy) => {
  const flags = commandLineFlags(JSON.stringify({ cmdline: line.split(" ") }));
  expect(await clientPolicy(flags, ["https://127.0.0.1:1"], 1)).toEqual(policy);
});

test.each([undefined, { allowedHosts: undefined }])(
  "the policy %o stays while no voter responds",
  async (stored) => {
    const silent = createServer((socket) => socket.on("error", () => {}).resume());
    onTestFinished(() => void silent.close());
    await once(silent.listen(0, "127.0.0.1"), "listening");
    const url = `https://127.0.0.1:${(silent.address() as AddressInfo).port}`;
    expect(await renewedPolicy(stored, [url], 20)).toBe(stored);
  },
);
