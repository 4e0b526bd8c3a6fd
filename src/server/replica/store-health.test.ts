// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { CorruptionError } from "../../core/backend/index.ts";
import { unreadablePage } from "../../core/backend/pages/leaves.ts";
import { StoreHealth } from "./store-health.ts";

test("an I/O error counts for a minute, and a corrupt page is no I/O error", () => {
  const clock = new SimClock();
  const health = new StoreHealth({ finding: undefined }, clock, silentLogger);
  const steps = [
    () => health.readFailed(new CorruptionError("does not match its checksum")),
    () => health.readFailed(unreadablePage("data.mdb", 8192, new Error("EIO"))),
    () => clock.advance(59_999),
    () => clock.advance(1),
  ];
  const hasDiskErrorAfter = steps.map((step) => {
    step();
    return health.condition.kind === "unreadable";
  });
  expect(hasDiskErrorAfter).toEqual([false, true, true, false]);
});

test("a page stays unreadable for over a minute only after two failed scrubs in a row", () => {
  const clock = new SimClock();
  const health = new StoreHealth({ finding: undefined }, clock, silentLogger);
  const seen = [true, false, true, true, false].map((hasFailed) => {
    health.scrubEnded(hasFailed);
    expect(health.needsOperator).toBe(hasFailed);
    clock.advance(60_000);
    expect([health.condition.kind, health.isUnreliable]).toEqual(["intact", false]);
    return health.needsOperator;
  });
  expect(seen).toEqual([false, false, false, true, false]);
});

test("a contradiction outlasts the damage of a page, and ends only with the store", () => {
  const pages: { finding: CorruptionError | undefined } = { finding: undefined };
  const health = new StoreHealth(pages, new SimClock(), silentLogger);
  health.contradicted(new CorruptionError("other keys"));
  for (const finding of [new CorruptionError("page 7"), undefined]) {
    pages.finding = finding;
    health.surveyed(false);
    expect(health).toMatchObject({ condition: { kind: "contradicted" }, servesKeys: false });
    expect(health.problem).toContain("other keys");
    expect(() => health.rejectIfInDoubt()).toThrow("other keys");
  }
  health.replaced();
  health.rejectIfInDoubt();
  expect([health.condition.kind, health.servesKeys, health.problem]).toEqual([
    "intact",
    true,
    undefined,
  ]);
});

test("a damaged store is unhealthy only while its requests fail and the others can serve", () => {
  const finding = new CorruptionError("page 7");
  const pages: { finding: CorruptionError | undefined } = { finding };
  const health = new StoreHealth(pages, new SimClock(), silentLogger);
  const steps = [
    () => health.surveyed(true),
    () => health.readFailed(finding),
    () => health.surveyed(false),
    () => health.surveyed(true),
    () => {
      pages.finding = undefined;
      health.surveyed(true);
    },
  ];
  const isUnhealthyAfter = steps.map((step) => {
    step();
    return health.problem !== undefined;
  });
  expect(isUnhealthyAfter).toEqual([false, true, false, true, false]);
});
