// SPDX-License-Identifier: Apache-2.0
//
// The command line and the offline tools, each server's own.

import { closeSync, openSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import type { Figure } from "../../report.ts";
import { runProgram } from "../../run-program.ts";
import { isEtcdx, toolOf } from "../../servers.ts";
import { startMember } from "../members.ts";
import type { Scenario, ScenarioContext } from "../scenario.ts";
import { ALL, clientOf, filledMember, occurrences, PREFIX, requireCount } from "./data.ts";

/** Runs a command, whose output must have a text so many times. */
async function run(
  { command, directory }: ScenarioContext,
  [tool, line]: readonly ["ctl" | "util", string],
  [text, count]: readonly [string, number],
) {
  const path = join(directory, "output");
  const file = openSync(path, "w");
  const words = [...toolOf(command, tool), ...line.split(" ")];
  const result = await runProgram(words, undefined, file).finally(() => closeSync(file));
  requireCount(`${text} in the output of ${line}`, occurrences(readFileSync(path), text), count);
  return result;
}

/** Each format of `get`, and a text that it has once for each key. */
const FORMATS: Readonly<Record<string, string>> = {
  "-w simple": PREFIX,
  "-w simple --hex": "\\x2f\\x6b\\x2f",
  "-w json": '"mod_revision"',
  "-w fields": '"ModRevision"',
  "-w protobuf": PREFIX,
  "-w yaml": "mod_revision:",
};

export const commandLine: Scenario = {
  name: "command-line",
  text: "Each server's own `etcdctl`, for a member with 100,000 keys. etcd has no YAML, `dump` or `load`.",
  seconds: 15,
  starts: 3,
  async round(context) {
    const { keys, command, directory } = context;
    const { server } = await filledMember(context);
    const ctl = (line: string, url = server.url) =>
      ["ctl", `${line} --endpoints=${url} --command-timeout=2m`] as const;
    const put = await run(context, ctl("put key value"), ["OK", 1]);
    const figures: Figure[] = [{ row: "`put`, ms", value: put.millis }];
    for (const [flags, text] of Object.entries(FORMATS)) {
      if (flags.includes("yaml") && !isEtcdx(command)) continue;
      const got = await run(context, ctl(`get --prefix ${PREFIX} ${flags}`), [text, keys]);
      figures.push(
        { row: `\`get ${flags}\` of all keys, ms`, value: got.millis },
        { row: `\`get ${flags}\`: peak resident memory, MB`, value: got.residentMegabytes },
      );
    }
    if (!isEtcdx(command)) return figures;
    const dump = await run(context, ctl(`dump ${PREFIX}`), [PREFIX, keys]);
    const [file, { server: empty }] = [join(directory, "dump"), await startMember(context)];
    renameSync(join(directory, "output"), file);
    const load = await run(context, ctl(`load ${file}`, empty.url), [`${keys} keys written`, 1]);
    return [
      ...figures,
      { row: "`dump`, ms", value: dump.millis },
      { row: "`load`, ms", value: load.millis },
    ];
  },
};

export const offlineTools: Scenario = {
  name: "offline-tools",
  text: "Each server's own `etcdutl`, for the snapshot of an empty member, and of one with 100,000 keys. etcd has no `restore`.",
  seconds: 8,
  starts: 3,
  async round(context) {
    const figures: Figure[] = [];
    for (const [size, keys] of [
      ["empty", 0],
      ["100,000 keys", context.keys],
    ] as const) {
      const { server } = await filledMember({ ...context, keys });
      const [file, dataDir] = [
        join(context.directory, `${keys}.db`),
        join(context.directory, `${keys}`),
      ];
      const rows = {
        "snapshot save": [
          ["ctl", `snapshot save ${file} --endpoints=${server.url}`],
          ["Snapshot saved", 1],
        ],
        "snapshot status": [
          ["util", `snapshot status ${file} -w json`],
          [`"totalKey":${keys},`, 1],
        ],
        "snapshot restore": [
          ["util", `snapshot restore ${file} --data-dir=${dataDir}`],
          ["Error", 0],
        ],
        // etcdutl writes to the file, so this comes last.
        hashkv: [
          ["util", `hashkv ${file} -w json`],
          ['"hash":', 1],
        ],
      } as const;
      for (const [row, [line, expected]] of Object.entries(rows))
        figures.push({
          row: `\`${row}\`, ${size}, ms`,
          value: (await run(context, line, expected)).millis,
        });
      const { server: restored } = await startMember(context, { dataDir });
      const { count } = await clientOf(context, restored.endpoint).call(KVService.range, {
        ...ALL,
        countOnly: true,
      });
      requireCount("restored keys", count, keys);
      if (!isEtcdx(context.command)) continue;
      const config = join(context.directory, "member.yml");
      writeFileSync(config, `name: m1\ndata-dir: ${dataDir}\n`);
      await restored.kill("SIGTERM");
      const restore = ["restore", `--config-file=${config}`, "--yes", file];
      const { millis } = await runProgram([...context.command.words.slice(0, 2), ...restore]);
      figures.push({ row: `\`etcdx restore\`, ${size}, ms`, value: millis });
    }
    return figures;
  },
};
