// SPDX-License-Identifier: Apache-2.0
// @module-tag monitoring
//
// Whatever etcd logs during one lifetime of a cluster, etcdx logs with the same level and fields,
// except for the messages and fields listed here.

import { expect, test } from "vitest";
import { calledEtcd, etcdxCommand, genuineCommand } from "../../support/harness/server-command.ts";
import { type LogLine, lifetimeLog } from "../cluster-lifetime.ts";
import { foreignEtcdctls } from "../etcdctl-process.ts";

const [ours, upstream, [etcdctl]] = [etcdxCommand(), genuineCommand(), foreignEtcdctls()];

/** Steps of parts that etcdx does not have, or of events that it logs in one line. */
const INTERNAL_STEPS = [
  // bbolt and the stages of a start
  /^Opening |^[Cc]onstructed a|^Skipping snapshot|^recovered v3|^[Bb]ootstrap|^cmux::|^started to purge/,
  /^restore|^set cluster version from|^grpc service status|^starting initial election|^resolved URL/,
  // goroutines of a peer
  /^(starting|stopping|added new) remote peer|HTTP pipelining|stream (reader|writer) with|^set message enc/,
  // the stages of a snapshot
  /merged snapshot|snapshot to writer|sha256 checksum|^saved database snapshot|^applied incoming Raft/,
  /^applySnapshot|^restoring |old backend file|old peers from|peers from new cluster|^skip compaction/,
  // the in-memory index and the hash of a compaction
  /^compact tree index|^storing new hash/,
  // the stages of a stop
  /^setting up serving from|grpc server|^server has stopped|serving peer traffic/,
];
const FIELDS_OMITTED = [
  "* publish-timeout",
  "* path",
  "finished scheduled compaction hash",
  "finished defragmenting directory current-db-size-in-use-bytes-diff",
  "* incoming-snapshot-message-size",
  "* incoming-snapshot-message-size-bytes",
  "* requested-member-add",
  "triggering snapshot local-member-id",
  "triggering snapshot local-member-snapshot-count",
  "triggering snapshot snapshot-forced",
];
/** Whether etcd logs these depends on timing: lost messages, slow steps, early requests. */
const TIMING =
  /^raft\.node|took too long|^slow |^prober |^dropped |^failed to|^leader failed|^waiting for|^ignor|^reject|^closed |^lost TCP|^(set initial|updated?|updating) cluster version|^server error|^data-dir used|^request |^trace|^Failed to|^timed out|^skipped |^peer became/;
/** Of those, the ones that the script always causes. */
const ALWAYS = [
  "lost TCP streaming connection with remote peer",
  "data-dir used by this member must be removed",
];
const AUTH = /authentication$|a user$|a role$|permission on range$/;
const COMMON = new Set(["level", "ts", "caller", "msg", "logger", "stacktrace"]);

function shapes(lines: readonly LogLine[]): Set<string> {
  return new Set(
    lines.flatMap((line) => {
      const isKept = (field: string): boolean =>
        !COMMON.has(field) &&
        ![`* ${field}`, `${line.msg} ${field}`].some((each) => FIELDS_OMITTED.includes(each));
      const fields = Object.keys(line).filter(isKept);
      return ["", ...fields].map((field) => `${line.level} ${line.msg} [${field}]`);
    }),
  );
}

function authLines(lines: readonly LogLine[]): unknown[] {
  return lines
    .filter(({ msg }) => AUTH.test(msg))
    .map(({ ts, caller, "requested-by": _, ...rest }) => rest);
}

test("the events of a cluster's lifetime are logged as etcd logs them", async () => {
  if (ours === undefined || upstream === undefined || etcdctl === undefined)
    throw new Error("not built");
  const [theirs, own] = await Promise.all([
    lifetimeLog(upstream, etcdctl),
    lifetimeLog(calledEtcd(ours), etcdctl),
  ]);
  const events = theirs.filter(
    ({ msg }) => !TIMING.test(msg) && !INTERNAL_STEPS.some((step) => step.test(msg)),
  );
  const logged = shapes(own);
  expect([...shapes(events)].filter((shape) => !logged.has(shape))).toEqual([]);
  expect(own.map(({ msg }) => msg)).toEqual(expect.arrayContaining(ALWAYS));
  // The first member's lines come first; it applies each of the 14 changes once.
  expect(authLines(own).slice(0, 14)).toEqual(authLines(theirs).slice(0, 14));
  expect(own.find(({ msg }) => msg === "disabled authentication")).toMatchObject({
    "requested-by": "root",
  });
  expect(JSON.stringify(own)).not.toMatch(/secret|\$2[aby]\$/);
});
