// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { LeaseTerm } from "./lease-term.ts";

test("a lease is over before it expires, counted from the request", () => {
  const clock = new SimClock();
  const term = new LeaseTerm(clock);
  expect(term.restMs).toBe(0);
  const sent = term.now();
  clock.advance(5);
  term.renew(sent, 60);
  expect(term.restMs).toBe(53_995);
  clock.jumpTo(0);
  clock.advance(53_995);
  expect(term.restMs).toBe(0);
});

test("a lease is over if only the time of day has moved on, as after a machine's sleep", () => {
  const clock = new SimClock();
  const term = new LeaseTerm(clock);
  term.renew(term.now(), 60);
  clock.jumpTo(clock.unixMs() + 54_000);
  expect(term.restMs).toBe(0);
});
