// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { LogFields } from "../../base/contracts/logger.ts";
import { checkConfig } from "../../server/config/index.ts";
import { Reload } from "./reload.ts";

function reloading(before: string) {
  const file = { text: before };
  const quotas: number[] = [];
  const logged: [string, LogFields][] = [];
  const read = () =>
    checkConfig(["--config-file=f"], {}, () => file.text, { programName: "etcdx" });
  const logger = {
    enabled: () => true,
    log: (level: string, _: string, __: string, fields: LogFields = {}) =>
      void logged.push([level, fields]),
  };
  const reload = new Reload(
    read().rows,
    async () => read(),
    (config) => void quotas.push(config.quotaBackendBytes),
    logger,
  );
  const after = async (text: string) => {
    file.text = text;
    logged.length = 0;
    await reload.run();
    return logged;
  };
  return { after, quotas };
}

test("what may change is taken over, and the rest is named each time until a restart", async () => {
  const { after, quotas } = reloading("name: a\n");
  expect(await after("name: b\nquota-backend-bytes: 9\n")).toEqual([
    ["info", { changed: ["quota-backend-bytes: 0 -> 9"] }],
    ["warn", { options: ["name", "data-dir", "initial-cluster"] }],
  ]);
  expect(await after("name: b\nquota-backend-bytes: 9\n")).toEqual([
    ["info", { changed: [] }],
    ["warn", { options: ["name", "data-dir", "initial-cluster"] }],
  ]);
  expect(quotas).toEqual([9, 9]);
});

test("a doubtful rule is applied with a warning", async () => {
  const { after } = reloading("name: a\n");
  const logged = await after('name: a\nrate-limits: ["user=* requests=5", "user=root"]\n');
  expect(logged.map(([level]) => level)).toEqual(["info", "warn"]);
  expect(logged[1]?.[1]).toEqual({ warning: expect.stringMatching(/user=root.*never applies/) });
});

test("nothing is taken over of a file that does not hold", async () => {
  const { after, quotas } = reloading("name: a\n");
  const [[level, fields] = []] = await after("quota-backend-bytes: 9\nmax-wals: x\n");
  expect(level).toBe("error");
  expect(fields).toEqual({ problems: [expect.stringContaining("max-wals")] });
  expect(quotas).toEqual([]);
});
