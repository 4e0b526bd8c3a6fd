// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../../base/error-text.ts";
import { goQuote } from "../../../base/go-quote.ts";
import { valueIn } from "../../../base/prometheus-text.ts";
import { errorCode } from "../../../base/system-error.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openSession, type Session } from "../../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import type { Terminal } from "../../../cli/terminal/terminal.ts";
import type { Client } from "../../../client/index.ts";
import { type ClientOptions, httpGet } from "../../../client/index.ts";
import { checkFlags } from "./check-flags.ts";
import {
  compactTo,
  defragmentAll,
  deletePrefix,
  errorLines,
  type LoadName,
  pickLoad,
  randomPuts,
  requireNoKeys,
  withClients,
} from "./check-load.ts";
import { ProgressBar } from "./progress-bar.ts";
import { CountedPace, PutLoad } from "./put-load.ts";

const RESIDENT_MEMORY = "process_resident_memory_bytes";

const METRICS_MS_MAX = 10_000;

export const checkDatascale = command({
  words: ["check", "datascale"],
  summary: "Measures how much memory a server uses for a number of keys",
  description: `Measures how much memory a server uses for a number of keys.

    s    10,000 keys from 50 clients
    m    100,000 from 200
    l    1,000,000 from 500
    xl   3,000,000 from 1,000

Keys and values have 512 bytes each. Memory usage is read from the metrics of the first endpoint,
before and after writing. The keys are deleted at the end.`,
  examples: ["check datascale --load=s"],
  synopsis: "datascale [options]",
  flags: checkFlags("/etcdctl-check-datascale/"),
  run,
});

interface ScaleLoad {
  readonly keys: number;
  readonly clients: number;
}

const loads: Readonly<Record<LoadName, ScaleLoad>> = {
  s: { keys: 10_000, clients: 50 },
  m: { keys: 100_000, clients: 200 },
  l: { keys: 1_000_000, clients: 500 },
  xl: { keys: 3_000_000, clients: 1000 },
};

const SIZES = { keyBytes: 512, valueBytes: 512 };

const PAIR_BYTES = SIZES.keyBytes + SIZES.valueBytes;

const MEGABYTE = 1024 * 1024;

async function run(call: Call): Promise<number> {
  const { terminal, values } = call;
  const load = pickLoad(loads, values.text("load"));
  const prefix = values.text("prefix");
  const session = await openSession(call);
  const lines = await withClients(session, load.clients, async (clients) => {
    await requireNoKeys(clients[0], prefix, `${call.program.name} del --prefix ${prefix}`);
    const before = await readMemory(session, terminal, "before");
    const report = await write(clients, load, call);
    const used = (await readMemory(session, terminal, "after")) - before;
    const { header } = await deletePrefix(clients[0], prefix);
    if (values.bool("auto-compact")) await compactTo(clients[0], header?.revision ?? 0, terminal);
    if (report.errors.size > 0) return { passed: false, lines: errorLines(report) };
    const size = (used / MEGABYTE).toFixed(2);
    return { passed: true, lines: [`PASS: Approximate system memory used : ${size} MB.`] };
  });
  if (values.bool("auto-defrag")) await defragmentAll(session, terminal);
  terminal.out(lines.lines.map((line) => `${line}\n`).join(""));
  return lines.passed ? ExitCode.success : ExitCode.error;
}

function write(clients: readonly Client[], load: ScaleLoad, { terminal, values }: Call) {
  const { keys } = load;
  const parts = [
    `${keys} key-value pairs`,
    `${PAIR_BYTES} bytes per key-value`,
    `${clients.length} concurrent clients`,
  ];
  terminal.out(`Start data scale check for work load [${parts.join(", ")}].\n`);
  const bar = new ProgressBar(terminal, keys);
  const puts = randomPuts(values.text("prefix"), SIZES);
  return new PutLoad(clients, puts, () => bar.add(1))
    .run(new CountedPace(keys))
    .finally(() => bar.finish());
}

/** @throws {CommandFailure} without it, which was already printed */
async function readMemory(
  session: Session,
  terminal: Terminal,
  when: "before" | "after",
): Promise<number> {
  const memory = await residentMemory(session.options);
  if (typeof memory === "number") return memory;
  terminal.out(
    `${memory.problem}\nFAIL: Could not read ${RESIDENT_MEMORY} ${when} the put operations.\n`,
  );
  throw new CommandFailure(ExitCode.error, "");
}

/** The resident memory of the first endpoint's server in bytes, or why it is unknown. */
async function residentMemory({
  endpoints,
  tls,
}: ClientOptions): Promise<number | { readonly problem: string }> {
  const [endpoint = ""] = endpoints;
  const base = /^https?:\/\//.test(endpoint) ? endpoint : `http://${endpoint}`;
  const url = `${base}/metrics`;
  try {
    const { text } = await httpGet(base, "/metrics", { tls, timeoutMs: METRICS_MS_MAX });
    return (
      valueIn(text.split("\n"), RESIDENT_MEMORY) ?? {
        problem: `could not find: ${RESIDENT_MEMORY}`,
      }
    );
  } catch (error) {
    return { problem: `fetch error: Get ${goQuote(url)}: ${reason(error, url)}` };
  }
}

function reason(error: unknown, url: string): string {
  if (errorCode(error) === "ECONNREFUSED") {
    return `dial tcp ${url.split("/")[2]}: connect: connection refused`;
  }
  return errorText(error);
}
