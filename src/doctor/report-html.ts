// SPDX-License-Identifier: Apache-2.0
//
// The diagnosis as one page without scripts, which loads nothing else.

import { bytesText, countText, millisecondsText } from "../base/quantity-text.ts";
import { type Diagnosis, type Facts, type MemberFacts, programOf } from "./diagnosis/index.ts";
import { gapLines, headline, sectionsOf } from "./report.ts";

const STYLE = `
:root { color-scheme: light dark; --critical: #d1242f; --warning: #bf8700; --info: #0969da;
  --unknown: #6e7781; --ok: #1a7f37; --line: #8884 }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 64rem; margin: 2rem auto; padding: 0 1rem;
  overflow-wrap: anywhere }
h1, article { border-left: 5px solid var(--color); padding-left: 1rem }
article { margin: 1.5rem 0 } article p, h3 { margin: .25rem 0 }
.critical { --color: var(--critical) } .warning { --color: var(--warning) } .info { --color: var(--info) }
.unknown { --color: var(--unknown) } .ok { --color: var(--ok) }
pre { background: #8882; padding: .5rem; margin: .25rem 0; white-space: pre-wrap }
.remedy { border: 1px dashed var(--warning) }
table { border-collapse: collapse; width: 100% }
th, td { text-align: left; padding: .3rem .6rem; border-bottom: 1px solid var(--line) }
.charts { display: grid; grid-template-columns: repeat(auto-fill, minmax(18rem, 1fr)); gap: 1rem }
figure { margin: 0 } rect { fill: var(--info) } text { fill: currentColor; font-size: 11px }
line { stroke: var(--line) }`;
const CHART = { width: 300, height: 100, top: 16, bottom: 16 };

/** Markup. Everything else that is placed in `html` is text. */
class Html {
  readonly markup: string;

  constructor(markup: string) {
    this.markup = markup;
  }
}

type Part = Html | string | number | readonly Part[];

function markupOf(part: Part): string {
  if (part instanceof Html) return part.markup;
  if (typeof part === "object") return part.map(markupOf).join("");
  return String(part).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

function html(strings: TemplateStringsArray, ...parts: readonly Part[]): Html {
  return new Html(String.raw({ raw: strings }, ...parts.map(markupOf)));
}

interface Bar {
  readonly value: number;
  readonly title: string;
}

interface Chart {
  readonly bars: readonly Bar[];
  /** The top of the scale. All members share it, so that their charts can be compared. */
  readonly max: number;
  readonly labels: { readonly top: string; readonly left: string; readonly right: string };
}

function chart(name: string, { bars, max, labels }: Chart): Html {
  if (bars.length === 0) return html`<figure><figcaption>${name}: no data</figcaption></figure>`;
  const { width, height, top, bottom } = CHART;
  const [step, base, end] = [width / bars.length, top + height, top + height + bottom];
  const rects = bars.map(({ value, title }, at) => {
    const size = value > 0 ? Math.max((height * value) / max, 1) : 0;
    return html`<rect x="${at * step}" y="${base - size}" width="${step * 0.85}" height="${size}"><title>${title}</title></rect>`;
  });
  return html`<figure><figcaption>${name}</figcaption>
<svg viewBox="0 0 ${width} ${end}" role="img" aria-label="${bars.map(({ title }) => title).join(", ")}">
<line x2="${width}" y1="${top}" y2="${top}"/><line x2="${width}" y1="${base}" y2="${base}"/>${rects}
<text y="${top - 4}">${labels.top}</text><text y="${end - 3}">${labels.left}</text>
<text x="${width}" y="${end - 3}" text-anchor="end">${labels.right}</text></svg></figure>`;
}

function readCharts(members: readonly MemberFacts[]): Html[] {
  const max = Math.max(1, ...members.map(({ reads }) => Math.max(0, ...(reads?.ms ?? []))));
  return members.map(({ name, reads }) => {
    const bars = (reads?.ms ?? []).map((value) => ({ value, title: millisecondsText(value) }));
    const failed = reads?.failures ? ` (${reads.failures} failed)` : "";
    const labels = { top: millisecondsText(max), left: "first read", right: "last read" };
    return chart(`${name}${failed}`, { bars, max, labels });
  });
}

function syncCharts(members: readonly MemberFacts[]): Html[] {
  return members.map(({ name, metrics }) => {
    const buckets = metrics?.walSyncs ?? [];
    const total = buckets.reduce((sum, { count }) => sum + count, 0);
    const bars = buckets.map(({ ms, count }) => ({
      value: count / total,
      title: `up to ${millisecondsText(ms)}: ${countText(count)}`,
    }));
    const [left = "", right = ""] = [0, -1].map((at) => millisecondsText(buckets.at(at)?.ms ?? 0));
    const labels = { top: `all ${countText(total)} syncs`, left, right };
    return chart(name, { bars: total > 0 ? bars : [], max: 1, labels });
  });
}

function memberRow(member: MemberFacts, { leader }: Facts): Html {
  const { id, name, state, isLearner, status, alarms } = member;
  const role = isLearner ? "learner" : id === leader ? "leader" : "follower";
  const quota =
    status?.quotaBytes && status.quotaBytes > 0 ? ` of ${bytesText(status.quotaBytes)}` : "";
  const cells = [
    ...[name, id, state, state === "up" ? role : "", programOf(member) ?? status?.version ?? ""],
    ...[status ? bytesText(status.usedBytes) + quota : "", alarms.join(", ")],
  ];
  return html`<tr>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>\n`;
}

export function reportHtml(facts: Facts, diagnosis: Diagnosis): string {
  const findings = sectionsOf(diagnosis).map(
    ({
      severity,
      title,
      evidence,
      advice,
      command,
      remedy,
      page,
    }) => html`<article class="${severity}">
<h3>${title}</h3>${evidence.map((text) => html`<p>Evidence: ${text}</p>`)}
<p>${advice}</p><pre>${command}</pre>${remedy ? html`<p>${remedy.text}</p><pre class="remedy">${remedy.command}</pre>` : ""}
<p>Manual: <code>docs/${page}</code></p></article>\n`,
  );
  const given = new Set(facts.endpoints?.filter(({ isGiven }) => isGiven).map(({ url }) => url));
  const cluster = facts.clusterId === undefined ? "the cluster" : `cluster ${facts.clusterId}`;
  const columns = ["Name", "ID", "State", "Role", "Version", "Store", "Alarms"];
  const time = new Date(facts.atMs).toJSON() ?? "an unknown time";
  return html`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>etcdx doctor, ${cluster}: ${headline(diagnosis)}</title><style>${new Html(STYLE)}</style></head><body>
<h1 class="${diagnosis.status}">${headline(diagnosis)}</h1>${diagnosis.problem && html`<p>${diagnosis.problem}</p>`}
<p>The state of <b>${cluster}</b>${given.size > 0 ? ` at ${[...given].join(", ")}` : ""}.<br>
Collected by <code>etcdx doctor</code> at ${time}, at revision ${countText(facts.revision)}.</p>
${findings}<h2>Checks</h2><ul>${gapLines(diagnosis.checks).map((line) => html`<li>${line}</li>`)}</ul>
<h2>Members</h2><table><tr>${columns.map((column) => html`<th>${column}</th>`)}</tr>
${facts.members.map((member) => memberRow(member, facts))}</table>
<h2>Latency of linearizable reads</h2><div class="charts">${readCharts(facts.members)}</div>
<h2>Durations of WAL syncs, since each member's start</h2><div class="charts">${syncCharts(facts.members)}</div>
</body></html>
`.markup;
}
