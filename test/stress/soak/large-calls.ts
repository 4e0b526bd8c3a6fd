// SPDX-License-Identifier: Apache-2.0

import { type ClientHttp2Session, connect } from "node:http2";
import type { CallSource } from "../../support/harness/unary-connection.ts";
import type { LoadCall } from "./workload.ts";

/** `UnaryConnection` sends each message as one frame. */
export const frameBytesMax = 16 * 1024;

/** Sends the calls that need several frames and flow control, with Node's own HTTP/2. */
export class LargeCalls {
  inFlight = 0;
  readonly #session: ClientHttp2Session;
  readonly #source: Omit<CallSource<LoadCall>, "next">;

  constructor(port: number, source: Omit<CallSource<LoadCall>, "next">) {
    this.#source = source;
    this.#session = connect(`http://127.0.0.1:${port}`).on("error", source.failed);
  }

  send(call: LoadCall): void {
    const startedAt = performance.now();
    const headers = { ":method": "POST", ":path": call.path, "content-type": "application/grpc" };
    let answerBytes = 0;
    this.inFlight += 1;
    this.#session
      .request({ ...headers, te: "trailers" })
      .on("data", (bytes: Buffer) => {
        answerBytes += bytes.length;
      })
      .on("error", this.#source.failed)
      .on("close", () => {
        this.inFlight -= 1;
        this.#source.ended(call, (performance.now() - startedAt) * 1000, answerBytes);
      })
      .end(call.message);
  }

  close(): void {
    this.#session.destroy();
  }
}
