// SPDX-License-Identifier: Apache-2.0
//
// The undo of one change: its parts to pick from, the plan of the picked ones, and then the result.

import { decodeBytes } from "../../base/byte-text.ts";
import { prefixRange } from "../../base/key-range.ts";
import { alignedRows, partCells } from "../../cli/keys/change-rows.ts";
import { DONE, lineOf, questionOf, shortfalls, totals } from "../../cli/keys/plan-text.ts";
import { revertKeyWords } from "../../cli/keys/undo-query.ts";
import { failureText } from "../../client/failure-text.ts";
import type { AuditIndex } from "../../recovery/changes/audit-index.ts";
import {
  changeIdOf,
  type Revisions,
  revisionsText,
  spansOf,
} from "../../recovery/changes/change.ts";
import { type Part, revisionsOf } from "../../recovery/changes/parts.ts";
import {
  applyUndo,
  type ChangeUndo,
  prepareChangeUndo,
  prepareRevisionsUndo,
  type UndoPlan,
} from "../../recovery/revert/index.ts";
import { isWrite, type Step } from "../../recovery/undo/step.ts";
import type { Access } from "../access.ts";
import type { Action } from "../actions.ts";
import { ListCursor } from "../list-cursor.ts";
import { emptyRow, type Row, row, type Size } from "../row.ts";
import type { Hint } from "../screen.ts";
import { Scroller } from "../scroller.ts";
import type { Key } from "../terminal/keys.ts";
import { escapeForTerminal, wrapWords } from "../text.ts";
import { HistoryAccess, type HistorySettings } from "./history-access.ts";

/** Every state but the first two shows only its texts. */
type State =
  | { readonly kind: "planning"; readonly history: HistoryAccess }
  | { readonly kind: "planned"; readonly plan: UndoPlan; readonly texts: readonly string[] }
  | { readonly kind: "stopped" | "writing" | "written"; readonly texts: readonly string[] };

export interface UndoContext {
  readonly access: Access;
  readonly settings: HistorySettings;
  readonly audit: AuditIndex | undefined;
  /** Receives the lines of each result, which must outlast the screen. */
  readonly onWrite: (result: Promise<readonly string[]>) => void;
}

export class UndoView {
  readonly #id: Revisions;
  readonly #context: UndoContext;
  readonly #cursor = new ListCursor();
  readonly #scroller = new Scroller();
  /** None if the change is certain to be one command. */
  #parts: readonly Part[] = [];
  #chosen: ReadonlySet<Part> = new Set();
  #state: State = { kind: "stopped", texts: [] };

  constructor({ first, last }: Revisions, context: UndoContext) {
    this.#id = { first, last };
    this.#context = context;
    void this.#plan(async (undo) => {
      const plan = await prepareChangeUndo(undo, [this.#id]);
      if (!plan.isCertain) this.#parts = plan.parts;
      this.#chosen = new Set(plan.parts.filter(({ isNamed }) => isNamed));
      return plan;
    });
  }

  get #mayPick(): boolean {
    return this.#parts.length > 0 && !["writing", "written"].includes(this.#state.kind);
  }

  hints(): Hint[] {
    const picking: Hint[] = this.#mayPick ? [["x", "add or drop the part"]] : [];
    return [...picking, ...this.#scroller.hints(), ["Esc", "back"]];
  }

  changeHints(): Hint[] {
    return this.#state.kind === "planned" ? [["w", "write this plan"]] : [];
  }

  press(key: Key): void {
    const part = this.#parts[this.#cursor.at];
    if (["x", " ", "<enter>"].includes(key)) {
      if (part !== undefined && this.#mayPick) this.#pick(part);
    } else if (!this.#scroller.press(key)) this.#cursor.press(key, this.#parts.length);
  }

  /** Writes that have begun go on. */
  close(): void {
    this.#enter({ kind: "stopped", texts: [] });
  }

  /** The answer confirms the plan that was on the screen when the question was asked. */
  action(): Action | undefined {
    const state = this.#state;
    if (state.kind !== "planned") return undefined;
    const run = async (): Promise<string> => {
      this.#enter({ kind: "writing", texts: ["Writing, and reading the objects back."] });
      const result = this.#write(state.plan);
      this.#context.onWrite(result);
      const texts = await result;
      this.#enter({ kind: "written", texts });
      return texts[0] ?? "";
    };
    return { question: questionOf(state.plan), run };
  }

  rows({ columns, rows }: Size): Row[] {
    const state = this.#state;
    const lines = alignedRows(
      this.#parts.map((part) => [
        this.#chosen.has(part) ? "[x]" : "[ ]",
        ...partCells(part).slice(1),
      ]),
    );
    const parts = this.#cursor.rows(lines, Math.floor(rows / 3), (line) => row(line.trimEnd()));
    const advice = " etcd does not record which of these one command has made.";
    const head = [
      row(` UNDO ${changeIdOf(this.#id)}`, { bold: true }),
      ...(parts.length > 0 ? [row(advice, { dimColor: true }), ...parts] : []),
      emptyRow,
    ];
    const texts = state.kind === "planning" ? [`Planning ${state.history.progress}`] : state.texts;
    const body = texts.flatMap((text, at) =>
      wrapWords(escapeForTerminal(text), columns - 2, 2).map((line) =>
        row(` ${line}`, { bold: at === 0 }),
      ),
    );
    return [...head, ...this.#scroller.inSight(body, rows - head.length)];
  }

  #pick(part: Part): void {
    this.#chosen = this.#chosen.symmetricDifference(new Set([part]));
    const spans = spansOf(revisionsOf([...this.#chosen]));
    if (spans.length === 0) this.#enter({ kind: "stopped", texts: ["Pick at least one part."] });
    else void this.#plan((undo) => prepareRevisionsUndo(undo, spans));
  }

  /** Never rejects. A later call supersedes this one. */
  async #plan(prepare: (undo: ChangeUndo) => Promise<UndoPlan>): Promise<void> {
    const { access, settings, audit } = this.#context;
    const history = new HistoryAccess(access);
    const planning = { kind: "planning", history } as const;
    this.#enter(planning);
    let next: State;
    try {
      const plan = await prepare({
        sources: { ...(await history.sources(settings)), audit },
        range: prefixRange(""),
        isSelected: () => true,
        revertKeyCommand: (name, revision) =>
          settings.command(...revertKeyWords(name, revision, "latest")),
        dropsExpiredLeases: false,
        includesLocks: false,
      });
      next = this.#stateOf(plan, history.notes);
    } catch (error) {
      next = { kind: "stopped", texts: [`No plan: ${failureText(error)}`] };
    }
    if (this.#state === planning) this.#enter(next);
  }

  /** The warnings precede the steps, so that none of them needs scrolling. */
  #stateOf(plan: UndoPlan, notes: readonly string[]): State {
    const { steps, doubts } = plan;
    const texts = [
      ...[...notes, ...shortfalls(plan, { steps, omissions: [] })].map((text) => `Note: ${text}`),
      ...steps.filter(({ action }) => action !== "exclude").map(stepText),
    ];
    if (doubts.length > 0) {
      const revisions = revisionsText(revisionsOf([...this.#chosen]));
      const command = this.#context.settings.command(`undo --revisions ${revisions}`);
      const refusal = ["This plan may do harm, so top does not write it.", ...doubts];
      return { kind: "stopped", texts: [...refusal, `The command for it: ${command}`, ...texts] };
    }
    if (!steps.some(isWrite)) return { kind: "stopped", texts: ["Nothing to write.", ...texts] };
    return { kind: "planned", plan, texts: [`Plan: ${totals(steps)}`, ...texts] };
  }

  /** Never rejects. The first line is the outcome. */
  async #write(plan: UndoPlan): Promise<string[]> {
    const { access, settings } = this.#context;
    using history = new HistoryAccess(access);
    const rollback: string[] = [];
    try {
      const result = await applyUndo(history.cluster, plan, history.signal, ({ steps }) => {
        const revisions = revisionsText(steps.flatMap((step) => step.revisions ?? []));
        if (revisions !== "")
          rollback.push(`To take this back: ${settings.command(`undo --revisions ${revisions}`)}`);
      });
      const differing = result.steps.filter(({ action }, at) => action !== plan.steps[at]?.action);
      const lacks = [...shortfalls(plan, result), ...differing.map(stepText)];
      const outcome = `${lacks.length > 0 ? "Incomplete" : "Done"}: ${totals(result.steps, DONE)}`;
      return [outcome, ...lacks, ...rollback];
    } catch (error) {
      const advice = "Some keys may have been written; undo the change again to finish.";
      return [`Failed: ${failureText(error)}`, advice, ...rollback];
    }
  }

  #enter(state: State): void {
    if (this.#state.kind === "planning") this.#state.history[Symbol.dispose]();
    this.#state = state;
    this.#scroller.reset();
    this.#context.access.changed();
  }
}

function stepText(step: Step): string {
  return lineOf(step)
    .map((part) => (typeof part === "string" ? part.replace("\n", "") : decodeBytes(part)))
    .join("");
}
