// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { expect, test } from "vitest";
import { type Run, repeatUnreached, SuiteLog } from "./suite-log.ts";

const TEXT = `=== RUN   TestEveryFailpoint
=== RUN   TestEveryFailpoint/Kill
    logger.go:146: 2026-01-01T00:00:00.000Z	ERROR	nothing to worry about
=== RUN   TestEveryFailpoint/SnapAfterFilePanic
    main_test.go:166: failed triggering failpoint, err: xSnapAfterFile was not reached: context deadline exceeded
    traffic.go:162: Last operation failed
=== RUN   TestEveryFailpoint/AfterCommitPanic
    main_test.go:117: linearization: Failure: illegal
=== RUN   TestEveryFailpoint/BeforeCommitPanic
    main_test.go:166: failed triggering failpoint, err: failed to find etcd ready lines, err: context deadline exceeded
    traffic.go:190: Requiring minimal 20.000000 qps before failpoint injection
--- FAIL: TestEveryFailpoint (30.00s)
    --- PASS: TestEveryFailpoint/Kill (9.18s)
    --- FAIL: TestEveryFailpoint/SnapAfterFilePanic (11.00s)
    --- FAIL: TestEveryFailpoint/AfterCommitPanic (9.82s)
    --- FAIL: TestEveryFailpoint/BeforeCommitPanic (9.82s)
=== RUN   TestVersions/Downgrade
panic: test timed out after 2h0m0s`;

test("each run has its verdict, and what the suite said", () => {
  const log = new SuiteLog();
  const begun = TEXT.split("\n").flatMap((line) => log.line(line) ?? []);
  expect(begun).toEqual(log.runs.map(({ name }) => name));
  expect(log.runs.map(({ name, verdict, errors }) => [name, verdict, errors.length])).toEqual([
    ["Kill", "passed", 0],
    ["SnapAfterFilePanic", "not reached", 2],
    ["AfterCommitPanic", "violated", 1],
    ["BeforeCommitPanic", "failed", 2],
    ["Downgrade", "failed", 1],
  ]);
  expect(log.runs[0]?.seconds).toBe(9.18);
});

test("only runs that were not reached are repeated, and at most twice", async () => {
  const run = (name: string, verdict: Run["verdict"]) => ({
    name,
    verdict,
    seconds: 1,
    errors: [],
  });
  const final = [run("a", "failed"), run("b", "violated"), run("c", "not reached")];
  const repeated: (readonly string[])[] = [];
  const runs = await repeatUnreached([...final, run("d", "not reached")], async (names) => {
    repeated.push(names);
    return names.map((name) => run(name, name === "d" ? "passed" : "not reached"));
  });
  expect(repeated).toEqual([["c", "d"], ["c"]]);
  expect(runs).toEqual([...final, run("d", "passed")]);
});
