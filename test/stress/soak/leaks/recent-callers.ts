// SPDX-License-Identifier: Apache-2.0
//
// A client thread keeps the headers of its last `CALLERS_MAX` callers, which looks like a leak until so many have called.

import { KVService } from "../../../../src/api/gen/etcdserverpb.ts";
import { encodeField, encodeFrame } from "../../../../src/api/http2/encode.ts";
import {
  FLAG_END_HEADERS,
  FLAG_END_STREAM,
  FRAME_DATA,
  FRAME_HEADERS,
} from "../../../../src/api/http2/frames.ts";
import { CALLERS_MAX } from "../../../../src/server/clients/records.ts";
import {
  FrameConnection,
  POST_OVER_HTTP,
  requestFields,
} from "../../../support/harness/frame-connection.ts";
import { grpcFrame } from "../../../support/harness/grpc-frame.ts";

const CALLS_IN_FLIGHT = 64;
const WINDOW_BYTES = 16 * 1024 * 1024;

/** HPACK: a field that enters the dynamic table, and that table's newest field. */
const HPACK = { toBeIndexed: 0x40, newest: 0x80 | 62 };

/**
 * The headers of the first call, and those of later calls, which refer to the first. Otherwise each caller would
 * have its own strings, whose size changes by 32 bytes whenever V8 flattens one: by 128 KiB in all.
 */
function sharedHeaders(path: string, authority: string): { first: Buffer; later: Buffer } {
  const fields = requestFields(path, authority).map((it) => it.fill(HPACK.toBeIndexed, 0, 1));
  const indexes = fields.map((_, age) => HPACK.newest + age).reverse();
  return {
    first: Buffer.concat([POST_OVER_HTTP, ...fields]),
    later: Buffer.from([...POST_OVER_HTTP, ...indexes]),
  };
}

/** Replaces the recent callers of a member's only client thread by the same ones each time. */
export async function replaceRecentCallers(port: number): Promise<void> {
  const connection = await FrameConnection.open(port, {
    connection: WINDOW_BYTES,
    stream: WINDOW_BYTES,
  });
  const { path, request } = KVService.range;
  const { first, later } = sharedHeaders(path, connection.authority);
  const message = grpcFrame(request.encode({ key: Uint8Array.of(1), serializable: true }));
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let sent = 0;
  let ended = 0;
  const sendMore = (): void => {
    const frames: Buffer[] = [];
    for (; sent < Math.min(ended + CALLS_IN_FLIGHT, CALLERS_MAX); sent++) {
      const headers = Buffer.concat([
        sent === 0 ? first : later,
        encodeField("caller", String(sent)),
      ]);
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
