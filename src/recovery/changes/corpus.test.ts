// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Scores the grouping on recorded histories. test/corpus/README.md explains the figures.

import { globSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, test } from "vitest";
import { loadRecording, RECORDINGS } from "../../../test/corpus/recording.ts";
import { SOURCES, type Source, scoreOf, summaryOf } from "../../../test/corpus/score.ts";

const NAMES = globSync("*.json.br", { cwd: RECORDINGS }).map((file) => basename(file, ".json.br"));

test.each(NAMES)("no undo in the recording %s is wrong without a question", async (name) => {
  const recording = loadRecording(name);
  const texts: string[] = [];
  let list = "";
  for (const source of Object.keys(SOURCES) as Source[]) {
    const score = await scoreOf(recording, source);
    const faults = score.verdicts.filter(({ undo }) => undo !== "right" && undo !== "asks");
    expect.soft(faults, source).toEqual([]);
    texts.push(summaryOf(source, score));
    if (source === "archive") list = `The list with an archive, oldest first\n\n${score.list}`;
  }
  await expect([...texts, list].join("\n")).toMatchFileSnapshot(join(RECORDINGS, `${name}.txt`));
});
