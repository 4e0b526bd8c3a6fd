// SPDX-License-Identifier: Apache-2.0
//
// A client thread keeps the headers of its last `CALLERS_MAX` callers, which looks like a leak until so many have called.

import { KVService } from "../../../../src/api/gen/etcdserverpb.ts";
import { encodeField, encodeFrame } from "../../../../src/http2/encode.ts";
import {
  FLAG_END_HEADERS,
  FLAG_END_STREAM,
  FRAME_DATA,
  FRAME_HEADERS,
} from "../../../../src/http2/frames.ts";
import { CALLERS_MAX } from "../../../../src/server/clients/records.ts";
import { FrameConnection, requestHeaders } from "../../../support/harness/frame-connection.ts";
import { grpcFrame } from "../../../support/harness/grpc-frame.ts";

const CALLS_IN_FLIGHT = 64;
const WINDOW_BYTES = 16 * 1024 * 1024;

/** Replaces the recent callers of a member's only client thread by the same ones each time. */
export async function replaceRecentCallers(port: number): Promise<void> {
  const connection = await FrameConnection.open(port, {
    connection: WINDOW_BYTES,
    stream: WINDOW_BYTES,
  });
  const { path, request } = KVService.range;
  const common = requestHeaders(path, connection.authority);
  const message = grpcFrame(request.encode({ key: Uint8Array.of(1), serializable: true }));
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let sent = 0;
  let ended = 0;
  const sendMore = (): void => {
    const frames: Buffer[] = [];
    for (; sent < Math.min(ended + CALLS_IN_FLIGHT, CALLERS_MAX); sent++) {
      const headers = Buffer.concat([common, encodeField("caller", String(sent))]);
      frames.push(encodeFrame(FRAME_HEADERS, FLAG_END_HEADERS, 2 * sent + 1, headers));
      frames.push(encodeFrame(FRAME_DATA, FLAG_END_STREAM, 2 * sent + 1, message));
    }
    connection.send(frames);
  };
  connection.listen({
    frame: (type, flags) => {
      if (type === FRAME_HEADERS && flags & FLAG_END_STREAM && ++ended === CALLERS_MAX) resolve();
    },
    wasRead: sendMore,
    closed: () => reject(new Error("the member has closed the connection")),
    failed: reject,
  });
  await promise.finally(() => connection.close());
}
