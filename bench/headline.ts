// SPDX-License-Identifier: Apache-2.0
// The README's table. It is derived from the pages of the benchmark, since the parts that write
// those may run separately. A row without a published source or a verdict is omitted.

import { MEDIAN_ROW } from "./cluster/main.ts";
import { readCurve } from "./curve.ts";
import { HEAD, valuesOf } from "./faults/report.ts";
import { runOf } from "./faults/runs.ts";
import { cellVerdict, faultRows, rowVerdict, toleranceOf, VERDICTS } from "./faults/summary.ts";
import {
  headRowOf,
  optionalPartOf,
  readPage,
  replacePart,
  rowsOf,
  table,
  tablesOf,
  updatePage,
} from "./pages.ts";
import { NOT_KNOWN } from "./report.ts";
import { scenarioSections } from "./scenarios/main.ts";
import { STEADY_ROWS } from "./steady-state.ts";
import { VERSION_PATTERN } from "./version.ts";

const SAME = "about the same";
/** Single measurements within this factor count as the same. */
const SINGLE_TOLERANCE = 1.25;
/** Lost leases have no tolerance. With this value, one of them ranks like ten tolerances of a time. */
const TOLERANCE_MIN = 0.1;

/** One server's figure, and how it compares with etcd's. */
interface Judged {
  readonly text: string;
  readonly verdict: string;
}

interface Row {
  readonly title: string;
  readonly etcd: string;
  readonly own: Judged;
}

interface Source {
  readonly name: string;
  /** Contains the versions and the machines. */
  readonly caption: string;
  readonly rows: readonly Row[];
}

/** The title, the row and the column of the fault comparison, and the unit. */
const FAULTS = [
  ["The leader's WAL disk stalls: failed requests", "stalled-wal-leader", "failed, %"],
] as const;
export const HEADLINE_FAULTS: readonly string[] = FAULTS.map(([, row]) => row);
/** The title, the row of the steady state, and the unit: for the lightest load, and for the heaviest. */
const STEADY = [
  [
    ["CPU time of all members", STEADY_ROWS.cpu, "millicores"],
    ["memory of a member", STEADY_ROWS.memory, "MiB"],
  ],
  [],
] as const;
/** The title, the scenario, its row, and the unit. */
const SCENARIOS = [
  ["A follower restarts under load", "follower-restart", "until it has caught up, ms", "ms"],
] as const;

/** A user's words for the faults and workloads that have had the worst results. */
const WORDS: Readonly<Record<string, string>> = {
  "cpu-starvation-leader": "a leader with almost no CPU time",
  "cpu-starvation-all": "all members with almost no CPU time",
  "list-old-revision": "lists at an old revision",
};

const wordsFor = (name: string) => WORDS[name] ?? `\`${name}\``;
const numberOf = (cell = "") => Number.parseFloat(cell.replace(/[*,]/g, ""));
const unique = (texts: readonly string[]) => [...new Set(texts)];
const listOf = (texts: readonly string[]) => new Intl.ListFormat("en-GB").format(texts);

/** The cell that exceeds etcd's by the most tolerances, unless `FAULTS` has it. */
function worstFault(part: string): (readonly [string, string, string])[] {
  const worse = faultRows(part).flatMap((cells) =>
    HEAD.flatMap((heading, column) => {
      const [own, etcd] = valuesOf(cells[column]);
      const isWorse = cellVerdict(cells, column) === "worse";
      const factor = (own - etcd) / Math.max(toleranceOf(cells, column), TOLERANCE_MIN);
      return isWorse ? { name: cells[0] ?? "", heading, factor } : [];
    }),
  );
  const [worst] = worse.toSorted((a, b) => b.factor - a.factor);
  if (worst === undefined) return [];
  const { name, heading } = worst;
  if (FAULTS.some(([, row, column]) => row === name && column === heading)) return [];
  return [
    [`The worst result under a fault, ${wordsFor(name)}: ${heading.split(", ")[0]}`, name, heading],
  ];
}

function faultSource(page: string): Source {
  const part = optionalPartOf(page, "all");
  const rows = [...FAULTS, ...worstFault(part)].flatMap(([title, name, heading]): Row[] => {
    const cells = faultRows(part).find(([first]) => first === name);
    if (cells === undefined) return [];
    const column = HEAD.indexOf(heading);
    const text = (server: 0 | 1) =>
      `${valuesOf(cells[column])[server].toLocaleString("en-US")} ${heading.split(", ")[1] ?? ""}`.trim();
    const verdict = cellVerdict(cells, column);
    const own = { text: text(0), verdict: verdict === "equal" ? SAME : verdict };
    return [{ title, etcd: text(1), own }];
  });
  const caption = rowsOf(part).map(([name = ""]) => runOf(part, name));
  return { name: "faults", caption: caption.join("\n"), rows };
}

function faultCounts(page: string): string[] {
  const verdicts = faultRows(optionalPartOf(page, "all")).map(rowVerdict);
  if (verdicts.length === 0) return [];
  const [better, equal, worse] = VERDICTS.map((it) => verdicts.filter((v) => v === it).length);
  return [
    `Clients that have all endpoints fare better than with etcd under ${better} of ${verdicts.length} faults, the same under ${equal}, and worse under ${worse}.`,
  ];
}

/** `ratioCell` is empty for a single measurement, whose values then decide. */
function verdictOf(ratio: number, ratioCell: string, isHigherBetter: boolean): string {
  if (ratioCell.endsWith(NOT_KNOWN) || Number.isNaN(ratio)) return NOT_KNOWN;
  const tolerance = ratioCell === "" ? SINGLE_TOLERANCE : 1;
  const isNear = Math.max(ratio, 1 / ratio) <= tolerance;
  if (isNear || !(ratioCell === "" || ratioCell.startsWith("**"))) return SAME;
  return ratio > 1 === isHigherBetter ? "better" : "worse";
}

/** The row `name` of a table of bench/README.md. A row without values shows its ratios. */
function measuredRow(text: string, name: string, title: string, unit: string): Row[] {
  const head = headRowOf(text);
  const cells = rowsOf(text).find(([first]) => first === name);
  const etcd = head.findIndex((heading) => /^etcd \d/.test(heading));
  if (cells === undefined || etcd === -1) return [];
  const ratioColumn = head.findIndex((heading) => heading.startsWith("ratio"));
  const judged = (column: number, ratioCell = ""): Judged => {
    const [value, reference] = [numberOf(cells[column]), numberOf(cells[etcd])];
    const ratio = numberOf(ratioCell) || (value === reference ? 1 : value / reference);
    const verdict = verdictOf(ratio, ratioCell, unit.endsWith("/s"));
    if (cells[column] === "") return { text: `${Math.round(ratio * 100)} %`, verdict };
    return { text: `${cells[column]} ${unit}`.trim(), verdict };
  };
  const withoutValue = name === MEDIAN_ROW ? "100 %" : "no result";
  return [
    {
      title,
      etcd: cells[etcd] === "" ? withoutValue : `${cells[etcd]} ${unit}`.trim(),
      own: judged(1, cells[ratioColumn]),
    },
  ];
}

/** The lightest and the heaviest load. */
function steadySource(page: string): Source {
  const { caption, loads } = readCurve(page);
  const ends = loads.filter((_, at) => at === 0 || at === loads.length - 1);
  const rows = ends.flatMap(({ nodes, rows: cells, text }, end) => {
    const load = `${nodes.toLocaleString("en-US")} nodes`;
    // Latencies omit failed requests, so those of any server are shown.
    const failures = cells.filter(
      ([name = "", ...values]) =>
        name.endsWith(STEADY_ROWS.failures) && values.some((value) => numberOf(value) > 0),
    );
    return [
      ...(STEADY[end] ?? []).flatMap(([title, name, unit]) =>
        measuredRow(text, name, `${load}: ${title}`, unit),
      ),
      ...failures.flatMap(([name = ""]) => measuredRow(text, name, `${load}: ${name}`, "")),
    ];
  });
  return { name: "nodes", caption, rows };
}

function throughputSource(page: string): Source {
  const part = optionalPartOf(page, "workloads");
  const [text = ""] = tablesOf(part);
  const ratio = headRowOf(text).findIndex((heading) => heading.startsWith("ratio"));
  const [[worst = ""] = []] = rowsOf(text)
    .filter((cells) => cells[0] !== MEDIAN_ROW && cells[ratio])
    .toSorted((a, b) => numberOf(a[ratio]) - numberOf(b[ratio]));
  const rows = [
    ...measuredRow(text, MEDIAN_ROW, "Full load: throughput, median of all workloads", "ops/s"),
    ...measuredRow(text, worst, `Full load: the worst workload, ${wordsFor(worst)}`, "ops/s"),
  ];
  return { name: "full load", caption: part, rows };
}

function scenarioSource(page: string): Source {
  const sections = scenarioSections(optionalPartOf(page, "scenarios"));
  const rows = SCENARIOS.flatMap(([title, scenario, name, unit]) =>
    measuredRow(sections.get(scenario) ?? "", name, title, unit),
  );
  const caption = SCENARIOS.map(([, scenario]) => sections.get(scenario)).join("\n");
  return { name: "other rows", caption, rows };
}

function captionOf(sources: readonly Source[]): string {
  const found = (text: string, pattern: RegExp) =>
    listOf(unique([...text.matchAll(pattern)].map(([, match = ""]) => match)).sort());
  const all = sources.map(({ caption }) => caption).join("\n");
  const versions = Map.groupBy(sources, ({ caption }) => found(caption, VERSION_PATTERN));
  const texts = [...versions].map(([version, own]) =>
    versions.size === 1 ? version : `${version} (${own.map(({ name }) => name).join(", ")})`,
  );
  const machines = found(all, /(\d+ × [^,]+), Node/g);
  return `Measured with etcdx ${texts.join("; ")}, beside etcd ${found(all, /etcd (\d+\.\d+\.\d+)/g)}, on ${machines}.`;
}

/** `page` is bench/README.md, and `faultPage` is bench/fault-comparison.md. */
export function headline(page: string, faultPage: string): string {
  const sources = [
    faultSource(faultPage),
    steadySource(page),
    throughputSource(page),
    scenarioSource(page),
  ].filter(({ rows }) => rows.length > 0);
  const rows = sources.flatMap((it) => it.rows).filter(({ own }) => own.verdict !== NOT_KNOWN);
  const cells = rows.map(({ title, etcd, own: { text, verdict } }) => [
    title,
    etcd,
    text,
    verdict === "better" ? "**better**" : verdict,
  ]);
  const head = ["", "etcd", "etcdx", "Result for etcdx"];
  return [table(head, cells), ...faultCounts(faultPage), captionOf(sources)].join("\n\n");
}

export function updateHeadline(): void {
  const text = headline(readPage("bench/README.md"), readPage("bench/fault-comparison.md"));
  updatePage("README.md", (page) => replacePart(page, "results", () => text));
}
