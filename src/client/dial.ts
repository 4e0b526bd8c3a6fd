// SPDX-License-Identifier: Apache-2.0

import { connect } from "node:net";
import { asError } from "../base/error-text.ts";
import { type Dialling, dialAddress, established, type Route, reader } from "./socket.ts";

/** Connects to an endpoint, through a proxy and with TLS where the route says so. */
export async function dial(route: Route, to: Dialling, signal: AbortSignal): Promise<void> {
  try {
    // Most commands need neither, and loading TLS takes time.
    if (route.proxy !== undefined || route.tls !== undefined) {
      const { dialSecured } = await import("./dial-secured.ts");
      await dialSecured(route, to, signal);
      return;
    }
    const socket = connect({ ...dialAddress(route.endpoint, route.lookUp), onread: reader(to) });
    await established(socket, "connect", signal, () => to.opened(socket));
  } catch (error) {
    to.failed(asError(error));
  }
}
