// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import {
  alarm,
  idOf,
  START_MS,
  status,
  wellCluster,
} from "../../../test/integration/top/sample-cluster.ts";
import type { ClusterState } from "../../doctor/facts/index.ts";
import { parseMetrics } from "../../doctor/facts/metrics.ts";
import { plain } from "../row.ts";
import { Top } from "../top.ts";
import { adviceFor } from "./member-advice.ts";

function adviceAfter(change: (state: ClusterState) => void): string | undefined {
  const state = wellCluster();
  change(state);
  state.settle(START_MS + 130_000);
  const [member] = state.members;
  const advice = member && adviceFor(member, state);
  return advice && `${advice.advice} ${advice.command} ${advice.remedy?.command}`;
}

test("a member that is well needs nothing", () => {
  expect(adviceAfter(() => {})).toBeUndefined();
});

test("a member that is down is started or replaced, whatever its name is", () => {
  const advice = adviceAfter((state) => {
    for (const member of state.members) if (member.name === "n1") member.name = "a $(b)";
    state.failed(idOf(1), "connection refused", START_MS + 120_000);
  });
  expect(advice).toMatch(
    /^It is down: start it\..* member replace 'a \$\(b\)' 'a \$\(b\)' --peer-urls=/,
  );
});

test.each([
  ["errors", { errors: [alarm(1, "NOSPACE")] }, "alarm disarm"],
  ["errors", { errors: [alarm(1, "CORRUPT")] }, "hashkv"],
  ["index", { raftAppliedIndex: 12_990_000 }, "It is 10,000 entries behind"],
])("%s: %o", (_, more, expected) => {
  const advice = adviceAfter((state) => state.answered(idOf(1), status(1, 2, more), 1, START_MS));
  expect(advice).toContain(expected);
});

test.each([
  { errors: [alarm(1, "NOSPACE")], dbSize: 8e9, dbSizeInUse: 8e9 },
  { dbSize: 7e9, dbSizeInUse: 7e9 },
])("data that fills the stores of all members needs a higher quota: %o", (more) => {
  const advice = adviceAfter((state) => {
    for (const id of [1, 2, 3]) state.answered(idOf(id), status(id, 2, more), 1, START_MS);
  });
  expect(advice).toContain("raise its quota");
});

test("a clock that differs from the others' is set", () => {
  const advice = adviceAfter((state) => {
    for (const [at, id] of [1, 2, 3].entries()) {
      const metrics = { ...parseMetrics(""), clockAheadMs: at === 0 ? 9000 : 0 };
      state.measured(idOf(id), metrics, START_MS);
    }
  });
  expect(advice).toContain(
    "Its clock is 9 s ahead of the others': turn on NTP. On its machine: timedatectl",
  );
});

test("the list has the advice for another member, whole URLs, and the context in each question", () => {
  const state = wellCluster();
  state.failed(idOf(3), "connection refused", START_MS + 120_000);
  state.settle(START_MS + 130_000);
  for (const member of state.members)
    member.urls = ["https://etcd-0.etcd.kube-system.svc.cluster.local:2379"];
  const top = new Top({ state, round: async () => {}, context: "prod", allowsChanges: true });
  top.press("d");
  const text = top.rows({ columns: 120, rows: 40 }).map(plain).join("\n");
  expect(text).toMatch(/^ DEGRADED {2}\[prod\] .*n3: It is down.*etcdx ctl --context=prod /s);
  expect(text).toMatch(/https:\/\/etcd-0\S+…:2379/);
  expect(text).toContain("[prod] Defragment n1?");
});
