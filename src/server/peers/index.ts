// SPDX-License-Identifier: Apache-2.0

/**
 * Everything between members, in etcd's peer protocol over HTTP/1.1: raft's messages, snapshots,
 * and what members ask each other.
 *
 * The receiver of messages dials for them, and gets them as the endless body of the response
 * (`transport`, `peer`, `incoming-stream`, `outgoing-stream`). `peer-links` follows the members and
 * knows who is reached, `peer-port` serves the others, `leader-client` asks the leader.
 *
 * A Raft snapshot, from the leader to a follower whose next entry is compacted:
 *
 *     leader    1. core/replica returns the effect `sendSnapshot`, with raft's message
 *               2. state/snapshot-sender asks for the form of the follower's store (state/page-format)
 *               3. state/export-store reads the store in a thread: its pages, or a database of etcd
 *               4. state/snapshot-post sends the message, then the bytes ──▶ POST /raft/snapshot
 *     follower  5. state/snapshot-route checks the sender and reads the message
 *               6. state/snapshot-receiver has a store built next to the live one, and responds
 *               7. the message goes to raft; server/replica/log-writer records it in the WAL
 *               8. server/replica/member puts the new store in the place of the live one
 *               9. core/replica (`restored`) reads it, and follows the log from there
 *     leader    10. raft gets the result, and sends the entries after the state, or tries again
 *
 * Invariants:
 * - A message may be lost, never changed: raft is notified, and sends again what matters.
 * - A follower acknowledges a snapshot only once it is durable; its live store serves until step 8.
 * - Only members of the same cluster are accepted, and none that was removed.
 * - Every queue has a limit: bytes of a stream, waiting requests, snapshots in flight.
 *
 * Not here: what messages mean (`core/raft`), building a store from what arrives
 * (`server/bootstrap/received-store`, also used at a start), certificates (`server/tls`).
 */
export { bootstrapMode, checkedInitialCluster, joinProblem, memberAt } from "./bootstrap-mode.ts";
export { FirstContact } from "./first-contact.ts";
export { FormerCluster } from "./former-cluster.ts";
export { hexId } from "./headers.ts";
export { LeaderClient } from "./leader-client.ts";
export { PeerLinks } from "./peer-links.ts";
export { peerMetrics } from "./peer-metrics.ts";
export { PeerPort } from "./peer-port.ts";
export { PeerClient } from "./peer-request.ts";
export { PeerRejoining } from "./rejoining.ts";
export {
  fetchCluster,
  fetchDefragmentation,
  fetchHash,
  fetchIsCorrupt,
  fetchLastBackup,
  fetchPosition,
  fetchStrangersCluster,
  fetchTimeline,
  fetchVersions,
  LONG_TIMEOUT_MS,
  readsLinearizably,
} from "./remote-cluster.ts";
export { RenewalBatches } from "./renewal-batches.ts";
export { RestoredStart } from "./restored-start.ts";
export { storeExporter } from "./state/export-store.ts";
export { SnapshotReceiver } from "./state/snapshot-receiver.ts";
export { SnapshotSender } from "./state/snapshot-sender.ts";
export { unnamedVotersLog } from "./unnamed-voters-log.ts";
