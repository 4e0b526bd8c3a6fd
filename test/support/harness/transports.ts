// SPDX-License-Identifier: Apache-2.0

import { type ClientOptions, grpcTransport } from "../../../src/client/index.ts";

interface TransportCase {
  /** As the library's option. */
  readonly transport: "builtin" | "grpc-js";
  /** As options of the internal client. */
  readonly on: Pick<ClientOptions, "dialer">;
}

/** For `describe.each`: the client's tests run on both transports. */
export const transports: readonly TransportCase[] = [
  { transport: "builtin", on: {} },
  { transport: "grpc-js", on: { dialer: grpcTransport() } },
];
