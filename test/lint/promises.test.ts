// SPDX-License-Identifier: Apache-2.0

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../support/harness/temp-dir.ts";
import { checkPromises } from "./promises.ts";

const SOURCE = `
declare function ask(): Promise<number>;
declare function onEvent(listener: () => void): void;
declare const answered: (answer: number) => void;
async function repeat(): Promise<void> {
  for (;;) {
    try {
      await ask();
    } catch {
      answered(0);
    }
  }
}
async function once(): Promise<void> {
  answered(await ask());
}

ask().then(answered, () => {});
ask().then(answered).catch(() => {});
onEvent(() => void repeat());
onEvent(() => answered(1));
export const kept = ask();

ask(); // found
void ask().then(answered); // found
ask().finally(() => {}); // found
onEvent(() => void once()); // found
onEvent(async () => answered(await ask())); // found
`;

test("a promise whose failure nobody hears is found", () => {
  const folder = tempDir();
  const path = "src/server/a.ts";
  mkdirSync(join(folder, "src/server"), { recursive: true });
  writeFileSync(join(folder, path), SOURCE);
  const compilerOptions = { strict: true, target: "es2024", types: [] };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions }));
  const planted = SOURCE.split("\n").flatMap((line, index) =>
    line.endsWith("// found") ? [index + 1] : [],
  );
  expect(checkPromises(folder).map(({ line }) => line)).toEqual(planted);
});
