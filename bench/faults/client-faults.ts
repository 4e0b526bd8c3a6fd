// SPDX-License-Identifier: Apache-2.0

import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { setTimeout as delay } from "node:timers/promises";
import { KVService, WatchService } from "../../src/api/gen/etcdserverpb.ts";
import { grpcFrame } from "../../test/support/harness/grpc-frame.ts";
import { flood } from "../flood.ts";
import { keyAt } from "../rows.ts";
import { evidence, type Fault } from "./fault.ts";

/** For each member. */
const FLOOD_CONNECTIONS = 8;
const SLOW_CONNECTIONS = 16;
const LIST = { keys: 40, valueBytes: 500_000 };

const putFlood: Fault = {
  name: "flood",
  text: `${FLOOD_CONNECTIONS} connections to each member keep 1,000 puts in flight each.`,
  targets: ["cluster"],
  runsAlone: true,
  prepare: () => ({
    async apply(cluster, ms, undo) {
      const { sent, succeeded } = await flood(cluster, FLOOD_CONNECTIONS, ms / 1000, undo);
      return evidence(sent > 0, `${sent} puts sent, ${succeeded} succeeded`);
    },
  }),
};

/** Starts a call whose response is never read, so that HTTP/2 flow control stops it. */
function unreadCall(session: ClientHttp2Session, path: string, message: Uint8Array) {
  const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const stream = session.request({ ...headers, te: "trailers" });
  // A server may reset a stream that is not read.
  stream.on("error", () => {}).write(grpcFrame(message));
  return stream;
}

const slowReaders: Fault = {
  name: "slow-readers",
  text: `${SLOW_CONNECTIONS} connections to each member request a list of 20 MB and a watch with 20 MB of history, and read neither.`,
  targets: ["cluster"],
  runsAlone: true,
  prepare: () => ({
    beforeLoad: (cluster) =>
      cluster.ask(0, async (client) => {
        const value = new Uint8Array(LIST.valueBytes);
        for (let at = 0; at < LIST.keys; at++) {
          await client.unary(KVService.put, { key: keyAt(at), value });
        }
      }),
    async apply(cluster, ms) {
      const range = { key: keyAt(0), rangeEnd: keyAt(LIST.keys) };
      const list = KVService.range.request.encode(range);
      const createRequest = { ...range, startRevision: 1 };
      const watch = WatchService.watch.request.encode({ createRequest });
      const sessions = cluster.endpoints.flatMap((endpoint) =>
        Array.from({ length: SLOW_CONNECTIONS }, () => connect(`http://${endpoint}`)),
      );
      const streams = sessions.flatMap((session): ClientHttp2Stream[] => [
        unreadCall(session, KVService.range.path, list).end(),
        unreadCall(session, WatchService.watch.path, watch),
      ]);
      for (const session of sessions) session.on("error", () => {});
      await delay(ms);
      const full = streams.filter((each) => each.readableLength >= each.readableHighWaterMark / 2);
      for (const session of sessions) session.destroy();
      return evidence(full.length > 0, `${full.length} responses stopped by flow control`);
    },
  }),
};

export const clientFaults: readonly Fault[] = [putFlood, slowReaders];
