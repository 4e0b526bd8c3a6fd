// SPDX-License-Identifier: Apache-2.0

/** One change of a source text. `find` must occur exactly once in the file. */
export interface Edit {
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** A bug inserted into the server. The simulator must detect each of them. */
export interface Mutation {
  readonly name: string;
  /** All members run with `--early-apply`; otherwise none does. */
  readonly needsEarlyApply?: true;
  /** The text of the assertion that must fail. Without it, the simulator's own checks must detect the bug. */
  readonly invariant?: string;
  readonly edits: readonly Edit[];
}

const raft = (file: string, find: string, replace: string): Edit => ({
  file: `src/core/raft/${file}`,
  find,
  replace,
});

const replica = (file: string, find: string, replace: string): Edit => ({
  file: `src/core/replica/${file}`,
  find,
  replace,
});

export const MUTATIONS: readonly Mutation[] = [
  {
    name: "vote twice after a restart",
    edits: [raft("raw-node.ts", "raft.vote = state.vote;", "raft.vote = NONE;")],
  },
  {
    name: "request votes with entries that are not stored",
    edits: [raft("raft.ts", "claimsUnstored || ", "")],
  },
  {
    name: "commit an entry of an older term by counting",
    edits: [
      raft(
        "replication.ts",
        "raft.log.maybeCommit({ term: raft.term, index: raft.tracker.committed() })",
        "((index) => raft.log.maybeCommit({ term: raft.log.termOrZero(index), index }))" +
          "(raft.tracker.committed())",
      ),
    ],
  },
  {
    name: "acknowledge before the sync",
    edits: [
      raft(
        "raft.ts",
        "if (claimsUnstored || AFTER_APPEND_TYPES.has(type)) {",
        "if (claimsUnstored || AFTER_APPEND_TYPES.has(type) && " +
          "(type !== T.MsgAppResp || message.to === this.id)) {",
      ),
    ],
  },
  {
    name: "leave out the sync",
    edits: [
      {
        file: "src/core/wal/wal.ts",
        find: "else this.#file.datasyncNow();",
        replace: "",
      },
      {
        file: "src/core/wal/wal.ts",
        find: "else await this.#file.datasync();",
        replace: "",
      },
      {
        file: "src/core/wal/wal.ts",
        find: "{ zeros, isDurable, patienceMs, synced, receipt };",
        replace: "{ zeros, isDurable: false, patienceMs };",
      },
    ],
  },
  {
    name: "skip log matching",
    edits: [raft("log.ts", "if (!this.matches(before)) return undefined;", "")],
  },
  {
    name: "forget the hard state",
    edits: [
      raft(
        "raw-node.ts",
        "if (!isEmptyHardState(hardState)) this.#loadHardState(hardState);",
        "raft.log.commitTo(hardState.commit);",
      ),
    ],
  },
  {
    name: "answer a read index without a quorum",
    edits: [
      raft(
        "read-index.ts",
        "const isOnlyVoter = voters.isSingleton && voters.has(raft.id);",
        "const isOnlyVoter = true;",
      ),
    ],
  },
  {
    name: "reuse the context of a read index",
    edits: [
      {
        file: "src/core/replica/replica.ts",
        find: "new ReadQueue<R>(() => requestIds.idOf(requestIds.next()))",
        replace: "new ReadQueue<R>(((last) => () => ++last)(0n))",
      },
    ],
  },
  {
    name: "read by a lease after stepping down",
    edits: [
      raft(
        "step-follower.ts",
        'forward(raft, message, "index reading msg");',
        "raft.readStates.push({ index: raft.log.committed, " +
          "requestCtx: message.entries[0]?.data ?? new Uint8Array(8) });",
      ),
    ],
  },
  {
    name: "go on counting a removed member",
    edits: [
      raft(
        "confchange/changer.ts",
        "  #remove(id: bigint): void {\n    this.incoming.delete(id);",
        "  #remove(id: bigint): void {\n",
      ),
      raft("confchange/changer.ts", "if (!this.outgoing.has(id)) this.#progress.delete(id);", ""),
    ],
  },
  {
    name: "count a learner as a voter",
    edits: [
      raft(
        "tracker/progress-tracker.ts",
        "return this.#config.voters.committedIndex(this.#matchOf);",
        "return [...this.#progress.values()].map(({ match }) => match)" +
          ".sort((a, b) => b - a)[Math.floor(this.#progress.size / 2)] ?? 0;",
      ),
    ],
  },
  {
    name: "accept a snapshot older than the log",
    edits: [
      raft("follow.ts", "if (index <= raft.log.committed || !isAddressee", "if (!isAddressee"),
      raft("follow.ts", "if (raft.log.matches({ index, term })) {", "if (index === 0) {"),
    ],
  },
  {
    name: "ignore the window of messages under way",
    edits: [
      raft("tracker/progress.ts", "this.appendPaused = this.inflights.isFull;", ""),
      raft("replication.ts", "progress.inflights.isFull", "false"),
      raft(
        "tracker/inflights.ts",
        'invariant(!this.isFull, "cannot add',
        'invariant(true, "cannot add',
      ),
    ],
  },
  {
    name: "make a conf change when it is appended",
    edits: [
      {
        file: "src/core/replica/replica.ts",
        find: "if (message.type === MessageType.MsgStorageAppend) {",
        replace:
          "if (message.type === MessageType.MsgStorageAppend) {\n" +
          "for (const entry of message.entries) if (entry.type === 1) " +
          "applyConfChange(entry, this.#raft, this.#options.applier);",
      },
      {
        file: "src/core/replica/replica.ts",
        find: "import type { Effect }",
        replace: 'import { applyConfChange } from "./conf-change.ts";\nimport type { Effect }',
      },
    ],
  },
  {
    name: "truncate committed entries",
    edits: [
      raft("log.ts", "if (this.matches(entry)) continue;", ""),
      raft("log.ts", "conflict > this.#committed,", "true,"),
      raft("log.ts", "first.index > this.#committed,", "true,"),
      raft("follow.ts", "if (index < raft.log.committed) {", "if (false) {"),
    ],
  },
  {
    name: "store the applied index apart from the data",
    edits: [
      {
        file: "src/core/replica/entry-applier.ts",
        find: "backend.setConsistentIndex(entry.index, entry.term);",
        replace: "backend.setConsistentIndex(entry.index - 1, entry.term);",
      },
    ],
  },
  {
    name: "a leader ignores a later term",
    edits: [
      raft(
        "step.ts",
        'if (!admitLaterTerm(raft, message)) return "ok";',
        'if (raft.role === "leader" || !admitLaterTerm(raft, message)) return "ok";',
      ),
    ],
  },
  {
    name: "rely on what a failed sync has left",
    edits: [
      { file: "src/core/wal/opening.ts", find: "  rewrite(file, end.offset);\n", replace: "" },
    ],
  },
  {
    name: "end a lease before its time",
    edits: [
      {
        file: "src/core/lease/lease.ts",
        find: "this.expiryMs = nowMs + extraMs + seconds * MS_PER_SECOND;",
        replace: "this.expiryMs = nowMs + seconds * 900;",
      },
    ],
  },
  {
    name: "forward the end of a lease to another leader",
    edits: [
      {
        file: "src/core/replica/proposer.ts",
        find:
          "if (proposal.isLeaders === true) this.#unproposedLeaders.push(proposal);\n" +
          "    else if (proposal.request",
        replace: "if (proposal.request",
      },
    ],
  },
  {
    name: "renew a lease without asking a quorum",
    edits: [
      {
        file: "src/server/grpc/lease/lease-renewals.ts",
        find: "    this.#replica.read({",
        replace: "    ((read) => read.serve())({",
      },
    ],
  },
  {
    name: "renew a forwarded lease without comparing the terms",
    edits: [raft("read-index.ts", "raft.term === term && ", "")],
  },
  {
    name: "keep the keys of a revoked lease",
    edits: [
      {
        file: "src/core/apply/lease.ts",
        find: "yield* txn.deleteKeysOf(id, keysPerStep);",
        replace: "{ count: 0, first: [] };",
      },
    ],
  },
  {
    name: "delete the keys of a lease one by one",
    edits: [
      {
        file: "src/core/apply/lease.ts",
        find: "const txn = store.write();",
        replace:
          "for (const key of store.keysOfLease(id)) {\n" +
          "    const each = store.write();\n" +
          "    each.deleteRange(key, new Uint8Array(0));\n" +
          "    end(each);\n" +
          "  }\n" +
          "  const txn = store.write();",
      },
    ],
  },
  {
    name: "commit the store in the middle of an entry",
    edits: [
      { file: "src/core/replica/entry-applier.ts", find: "backend.holdCommits();", replace: "" },
    ],
  },
  {
    name: "show readers a part of an entry",
    edits: [
      {
        file: "src/core/mvcc/store.ts",
        find: "const isNewest = revision === this.#newest;",
        replace: "const isNewest = revision >= this.#current;",
      },
    ],
  },
  {
    name: "resume a watch one revision late",
    edits: [
      {
        file: "src/core/mvcc/watch/watch-hub.ts",
        find: "      ? request.startRevision\n",
        replace: "      ? request.startRevision + 1\n",
      },
    ],
  },
  {
    name: "report an append as durable without its sync",
    edits: [
      {
        file: "src/server/replica/log-writer.ts",
        find: "entries, { isDurable: true, patienceMs });",
        replace: "entries, { isDurable: false, patienceMs });",
      },
    ],
  },
  {
    name: "release the log before the store is committed",
    edits: [
      {
        file: "src/server/replica/snapshot-work.ts",
        find: "    if (!(await this.#dependencies.commit())) return;\n",
        replace: "",
      },
    ],
  },
  {
    name: "keep the leases when the leader's state arrives",
    edits: [
      { file: "src/core/apply/applier.ts", find: "    this.leases.reload();\n", replace: "" },
    ],
  },
  {
    name: "report as durable what comes while the state is replaced",
    edits: [
      {
        file: "src/server/replica/member.ts",
        find: "if (this.#held !== undefined) this.#held.push(append);\n    else ",
        replace: "",
      },
    ],
  },
  {
    name: "believe an index that is behind its rows",
    edits: [
      {
        file: "src/core/mvcc/complete-index.ts",
        find: "encodeRevision(backend.indexRevision + 1, 0, false)",
        replace: "encodeRevision(backend.indexRevision + 2, 0, false)",
      },
    ],
  },
  {
    name: "take a closed list for a complete one",
    edits: [
      {
        file: "src/core/mvcc/range-reader.ts",
        find: "this.#isClosed = true;",
        replace: "this.#from = undefined;",
      },
      {
        file: "src/core/apply/sliced-range.ts",
        find: "    if (this.result !== undefined) return;\n    if (this.#isComplete",
        replace: "    if (this.#isComplete",
      },
    ],
  },
  {
    name: "forward a proposal without its term",
    edits: [
      raft("step-follower.ts", "{ ...message, to: lead }", "{ ...message, to: lead, term: 0 }"),
    ],
  },
  {
    name: "repeat a write as soon as the term has changed",
    edits: [replica("proposer.ts", "areBefore(appliedTerm)", "areBefore(status.term)")],
  },
  {
    name: "repeat a write that a snapshot may contain",
    edits: [replica("replica.ts", "this.#proposer.skipped(snapshot.metadata.term);", "")],
  },
  {
    name: "repeat a write whose caller has left",
    edits: [replica("proposer.ts", " || waiter?.isUnwanted === true", "")],
  },
  {
    name: "repeat writes after newer ones",
    edits: [
      replica(
        "proposer.ts",
        "this.#lost.splice(0).concat(fresh)",
        "fresh.concat(this.#lost.splice(0))",
      ),
    ],
  },
  {
    name: "follower commit: announce entries before the leader's sync",
    edits: [
      raft(
        "follower-commit.ts",
        "raft.leaderStored = index;",
        "raft.leaderStored = raft.log.lastIndex();",
      ),
    ],
  },
  {
    name: "follower commit: commit before the follower's sync",
    edits: [raft("follower-commit.ts", "raft.log.unstable.offset - 1", "raft.log.lastIndex()")],
  },
  {
    name: "follower commit: commit an entry of an earlier term",
    edits: [
      // A new leader also takes all earlier entries for pending changes.
      raft(
        "follower-commit.ts",
        "raft.pendingConfIndex > raft.log.applied || !raft.hasCommittedInTerm()",
        "false",
      ),
      raft(
        "follower-commit.ts",
        "raft.log.maybeCommit({ term: raft.term, index: Math.min(raft.leaderStored, stored) });",
        "raft.log.commitTo(Math.min(raft.leaderStored, stored));",
      ),
    ],
  },
  {
    name: "follower commit: announce during a change of the configuration",
    edits: [raft("follower-commit.ts", "raft.pendingConfIndex > raft.log.applied || ", "")],
  },
  {
    name: "follower commit: announce without a quorum",
    edits: [raft("follower-commit.ts", "return raft.isQuorumWith(id);", "return true;")],
  },
  {
    name: "follower commit: read at the leader's commit index",
    edits: [
      raft(
        "follower-commit.ts",
        "Math.max(raft.log.committed, raft.leaderStored)",
        "raft.log.committed",
      ),
    ],
  },
  {
    name: "early apply: commit the store without waiting for the WAL",
    needsEarlyApply: true,
    edits: [
      {
        file: "src/server/replica/wal-barrier.ts",
        find: "if (index <= this.#replica.durableIndexMax) return undefined;",
        replace: "return undefined;",
      },
    ],
  },
  {
    name: "early apply: take the WAL's last index for the stored index",
    needsEarlyApply: true,
    edits: [replica("replica.ts", "? this.#backlog.storedCommit", "? this.#storage.lastIndex()")],
  },
  {
    name: "early apply: count a receipt as an acknowledgement",
    needsEarlyApply: true,
    edits: [raft("receipts.ts", "progress.received = index;", "progress.maybeUpdate(index);")],
  },
  {
    name: "early apply: ignore the limit of the backlog",
    needsEarlyApply: true,
    edits: [replica("replica.ts", "bytes >= bytesMax || ", "")],
  },
  {
    name: "keep the leadership while stalled",
    edits: [replica("replica.ts", "this.#raft.transferLeader(to);", "")],
  },
  {
    name: "transfer the leadership to a member that is as slow",
    edits: [replica("stalls.ts", "=> SLOWER_FACTOR * ms <= waitMs", "=> ms < UNREACHABLE_MS")],
  },
  {
    name: "ignore the response to an earlier request for a read index",
    edits: [
      replica(
        "linearizable-read.ts",
        "!asked.contexts.includes(context)",
        "asked.contexts.at(-1) !== context",
      ),
    ],
  },
  {
    name: "request the next read index in a later turn",
    edits: [
      replica("replica.ts", "        this.#askReadIndex();\n", ""),
      replica(
        "replica.ts",
        "    let hasTime = true;",
        "    let hasTime = true;\n    this.#askReadIndex();",
      ),
    ],
  },
  {
    name: "assertion: acknowledge without waiting for the WAL",
    invariant: "an acknowledgement waits for the WAL",
    edits: [
      raft(
        "raft.ts",
        "if (claimsUnstored || AFTER_APPEND_TYPES.has(type)) {",
        "if (claimsUnstored || (AFTER_APPEND_TYPES.has(type) && message.to === this.id)) {",
      ),
    ],
  },
  {
    name: "assertion: leave the consistent index behind",
    invariant: "the consistent index moves with each entry",
    edits: [
      replica(
        "entry-applier.ts",
        "this.#options.backend.setConsistentIndex(entry.index, entry.term);",
        "if (entry.data.length > 0) this.#options.backend.setConsistentIndex(entry.index, entry.term);",
      ),
    ],
  },
  {
    name: "assertion: lose a confirmed read",
    invariant: "each read waits until it is served or fails",
    edits: [
      replica(
        "linearizable-read.ts",
        "this.#confirmed.push({ reads: asked.reads, startTick: asked.startTick, index });",
        "",
      ),
    ],
  },
  {
    name: "assertion: propose beside an open attempt",
    invariant: "no write overtakes an attempt of an earlier term",
    edits: [replica("proposer.ts", " || this.#attempts.isOpenBefore(term)", "")],
  },
  {
    name: "assertion: drop unapplied entries from the log",
    invariant: "the log keeps the entries that are not applied",
    edits: [
      replica(
        "memory-log.ts",
        "let dropped = appliedIndex - catchupEntries;",
        "let dropped = appliedIndex + catchupEntries;",
      ),
    ],
  },
  {
    name: "assertion: skip an entry in the WAL",
    invariant: "the WAL's entries have no gap",
    edits: [
      {
        file: "src/server/replica/log-writer.ts",
        find: ": batch.flatMap((effect) => effect.entries);",
        replace: ": batch.slice(1).flatMap((effect) => effect.entries);",
      },
    ],
  },
  {
    name: "assertion: write during a sync",
    invariant: "a commit overlaps no other commit or sync",
    edits: [
      {
        file: "src/server/replica/log-writer.ts",
        find: "if (this.#dead || this.#syncing) return false;",
        replace: "if (this.#dead) return false;",
      },
    ],
  },
  {
    name: "assertion: end a segment early",
    invariant: "only a full segment ends",
    edits: [
      {
        file: "src/core/wal/wal.ts",
        find: "if (this.#offset >= this.#segmentBytes) await this.#cutAside();\n      // Not",
        replace:
          "if (this.#offset >= this.#segmentBytes / 2) await this.#cutAside();\n      // Not",
      },
      {
        file: "src/core/wal/wal.ts",
        find: '"number" || this.#offset >= this.#segmentBytes',
        replace: '"number" || this.#offset >= this.#segmentBytes / 2',
      },
    ],
  },
];
