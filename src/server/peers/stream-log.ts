// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { StreamKind } from "./frames.ts";
import { hexId } from "./headers.ts";

const CALLER = "peers/stream-log.ts";
const TYPES = { message: "stream Message", msgapp: "stream MsgApp v2" } as const;
const LEVELS = { established: "info", stopped: "info", lost: "warn", closed: "warn" } as const;

/** `stopped` by this member, `closed` for a newer stream or by the peer, `lost` with an error. */
export type StreamLog = (event: keyof typeof LEVELS, error?: string) => void;

/** Logs the state of one Raft stream in etcd's words: start scripts wait for these lines. */
export function streamLog(
  { logger, own, peerId }: { logger: Logger; own: { memberId: bigint }; peerId: bigint },
  side: "reader" | "writer",
  kind: StreamKind,
): StreamLog {
  return (event, error) =>
    logger.log(LEVELS[event], CALLER, `${event} TCP streaming connection with remote peer`, {
      [`stream-${side}-type`]: TYPES[kind],
      "local-member-id": hexId(own.memberId),
      "remote-peer-id": hexId(peerId),
      ...(error === undefined ? {} : { error }),
    });
}
