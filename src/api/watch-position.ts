// SPDX-License-Identifier: Apache-2.0
//
// Our client moves its watches away from a member that is stalled, paused or partitioned. A watch on a
// key that rarely changes would resume at its last event, which may have been compacted since. So after
// each compaction, the member tells the client how far the stream has come. Other clients do not ask
// for this, and etcd ignores the request.

/** The metadata key by which a Watch stream asks for its position. */
export const WANTS_POSITION = "etcdx-watch-position";

/** The `watch_id` of a response whose header has the revision that all watches have reached. */
export const POSITION_WATCH_ID = -2n;
