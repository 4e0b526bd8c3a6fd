// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { createSecureContext, type SecureContext } from "node:tls";
import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import { encodeMessage } from "../../src/http2/encode.ts";
import { TestAuthority } from "../../test/support/harness/certificates.ts";
import { freePort } from "../../test/support/harness/free-port.ts";
import { processCpuMicros } from "../../test/support/harness/process-cpu.ts";
import { millisOf, startMember } from "./members.ts";
import type { Scenario } from "./scenario.ts";

const CLIENTS = 2000;
/** Fewer in a smoke run, whose data set is small. */
const KEYS_PER_CLIENT = 50;
/** gRPC's time limit for an attempt to connect. */
const ATTEMPT_MS = 20_000;
const REQUEST = encodeMessage(KVService.range.request.encode({ key: Buffer.from("k") }));

export const tlsReconnect: Scenario = {
  name: "tls-reconnect",
  text: "2,000 clients with certificates (P-256) connect to one member at the same time, as after its restart, and each reads a key. A client gives up after 20 s.",
  seconds: 10,
  isOptional: true,
  async round(context) {
    const authority = await TestAuthority.create("bench", context.directory);
    const { certFile, keyFile } = await authority.issue("member");
    const ports = { client: await freePort(), peer: await freePort() };
    const url = `https://127.0.0.1:${await freePort()}`;
    const args = [
      `--listen-client-urls=http://127.0.0.1:${ports.client},${url}`,
      `--cert-file=${certFile}`,
      `--key-file=${keyFile}`,
      `--trusted-ca-file=${authority.caFile}`,
    ];
    const { server } = await startMember(context, { ports, args });
    const [ca, cert, key] = [authority.caFile, certFile, keyFile].map((path) => readFileSync(path));
    const secureContext = createSecureContext({ ca, cert, key });
    const count = Math.min(CLIENTS, Math.ceil(context.keys / KEYS_PER_CLIENT));
    const cpu = processCpuMicros(server.pid);
    let served = 0;
    const millis = await millisOf(async () => {
      const reads = Array.from({ length: count }, () =>
        isServed(url, secureContext, context.cleanup),
      );
      served = (await Promise.all(reads)).filter(Boolean).length;
    });
    if (served === 0) throw new Error(`no client was served:\n${server.log}`);
    return [
      { row: "clients served, %", value: (100 * served) / count },
      { row: "until the last response, ms", value: millis },
      { row: "server CPU per client, µs", value: (processCpuMicros(server.pid) - cpu) / served },
    ];
  },
};

/** The connection stays open until the round ends. */
function isServed(
  url: string,
  secureContext: SecureContext,
  cleanup: AsyncDisposableStack,
): Promise<boolean> {
  const session = connect(url, { secureContext }).on("error", () => {});
  cleanup.defer(() => session.destroy());
  const headers = {
    ":method": "POST",
    ":path": KVService.range.path,
    "content-type": "application/grpc",
    te: "trailers",
  };
  return new Promise((resolve) => {
    session
      .request(headers, { signal: AbortSignal.timeout(ATTEMPT_MS) })
      .on("trailers", (trailers) => resolve(trailers["grpc-status"] === "0"))
      .on("error", () => resolve(false))
      .on("close", () => resolve(false))
      .resume()
      .end(REQUEST);
  });
}
