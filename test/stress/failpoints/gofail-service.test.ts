// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { expect, test } from "vitest";
import { FAILPOINTS } from "../../../src/base/failpoint-names.ts";
import { GofailService } from "./gofail-service.ts";
import { FailpointTable } from "./table.ts";
import { Step } from "./terms.ts";

const MISSING = "failpoint: failpoint does not exist\n";

test("what is set is listed, shown, counted and cleared", () => {
  const table = new FailpointTable();
  const service = new GofailService(table, "");
  expect(service.answer("PUT", "beforeCommit", "1*off->sleep(5)")).toEqual({ status: 204 });
  expect(table.takeTurn("beforeCommit")).toEqual([Step.nothing, 0]);
  expect(table.takeTurn("beforeCommit")).toEqual([Step.sleep, 5]);
  expect(table.takeTurn("afterCommit")).toEqual([Step.end, 0]);

  const { body = "" } = service.answer("GET", "", "");
  const lines = body.trimEnd().split("\n");
  expect(lines).toHaveLength(FAILPOINTS.length);
  expect(lines).toEqual(expect.arrayContaining(["beforeCommit=1*off->sleep(5)", "afterCommit="]));
  expect(service.answer("GET", "beforeCommit", "").body).toBe("1*off->sleep(5)\n");
  expect(service.answer("GET", "beforeCommit/count", "").body).toBe("2");

  expect(service.answer("DELETE", "beforeCommit", "")).toEqual({ status: 204 });
  expect(table.takeTurn("beforeCommit")).toEqual([Step.end, 0]);
  expect(service.answer("DELETE", "beforeCommit", "").status).toBe(400);
  expect(service.answer("GET", "beforeCommit", "").status).toBe(404);
});

test("several are set at once, and bad requests say what is wrong", () => {
  const table = new FailpointTable();
  const service = new GofailService(table, "");
  expect(service.answer("PUT", "failpoints", "beforeCommit=off;afterCommit=panic").status).toBe(
    204,
  );
  expect(table.takeTurn("afterCommit")).toEqual([Step.panic, 0]);
  const refused = (name: string, terms: string) => service.answer("PUT", name, terms);
  expect(refused("unknown", "off")).toEqual({
    status: 400,
    body: `fail to set failpoint: ${MISSING}`,
  });
  expect(refused("beforeCommit", "of").body).toContain("could not parse terms");
  expect(table.takeTurn("beforeCommit")).toEqual([Step.nothing, 0]);
  expect(service.answer("GET", "unknown", "").body).toContain(MISSING);
  expect(service.answer("POST", "", "").status).toBe(405);
});
