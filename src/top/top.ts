// SPDX-License-Identifier: Apache-2.0

import type { ByteText } from "../base/byte-text.ts";
import { encodeText } from "../base/byte-text.ts";
import { failureText } from "../client/failure-text.ts";
import type { Client } from "../client/index.ts";
import type { ClusterState } from "../doctor/facts/index.ts";
import type { Action, Power } from "./actions.ts";
import { ClusterScreen } from "./cluster/cluster-screen.ts";
import { footerRow, frame, hintSpans, SIZE_MIN, smallFrame, titleRow } from "./frame.ts";
import { HelpScreen } from "./help-screen.ts";
import { Palette } from "./palette.ts";
import { Rounds } from "./rounds.ts";
import { type Row, row, type Size, spanAt } from "./row.ts";
import type { Hint, Screen } from "./screen.ts";
import type { Key } from "./terminal/keys.ts";
import type { MouseEvent } from "./terminal/mouse.ts";
import { escapeForTerminal, widthOf } from "./text.ts";

/** Terminals ignore larger texts. */
const COPIED_BYTES_MAX = 1_000_000;

const TEXT_LENGTH_MAX = 100_000;
/** Minimum interval between two redraws because of new data. */
const DRAW_MS = 200;
/** Rows that the wheel moves at once. */
const WHEEL_ROWS = 3;
const BANNER_ROWS = 2;
const KEYS_GAP = "   ";

export interface TopOptions {
  readonly state: ClusterState;
  /** Creates the screens besides the cluster's; they call `changed` after new data. */
  readonly screens?: (changed: () => void) => readonly Screen[];
  /** Polls the members; the screen is redrawn afterwards. */
  readonly round: () => Promise<void>;
  readonly now?: () => number;
  /** Whether keys may change the cluster, after confirmation. */
  readonly allowsChanges?: boolean;
  /**
   * A client that is connected only to this member; undefined while the member does not respond.
   */
  readonly clientOf?: (id: bigint) => Client | undefined;
  /** The name of the context, for the title and for each question. */
  readonly context?: string | undefined;
  readonly power?: Power;
  readonly banner?: Banner;
}

/** Two rows that stay on every screen: a text, and a key that works everywhere. */
export interface Banner {
  /** Precedes the text if both fit. */
  readonly label: string;
  readonly text: string;
  /** A further row, for screens with room for it. */
  readonly more?: string;
  readonly command: () => Command;
}

interface Prompt {
  readonly label: string;
  text: string;
  /** May return a key to press. */
  readonly use: (text: string) => Key | undefined;
}

type Command = readonly [key: Key, effect: string, run: () => void];

/** The content of the screen and the effects of keys, independent of the terminal. */
export class Top {
  readonly #options: TopOptions;
  readonly #screens: readonly Screen[];
  readonly #help = new HelpScreen();
  readonly #now: () => number;
  #chosen = 0;
  #isHelping = false;
  /** The list of all commands, while it is open. */
  #palette: Palette | undefined;
  readonly #rounds: Rounds;
  /** The text being typed, and its purpose. */
  #prompt: Prompt | undefined;
  /** A change that waits for confirmation. */
  #change: Action | undefined;
  /** The result of the last change. */
  #note = "";
  #isClosed = false;
  #drawing: NodeJS.Timeout | undefined;
  #drawnMs = 0;
  /** The rows on the screen, for clicks. */
  #drawn: readonly Row[] = [];
  /** Called when the screen needs a redraw. */
  onChange: () => void = () => undefined;
  /** Writes a control sequence to the terminal. */
  control: (sequence: string) => void = () => undefined;
  /** Leaves the terminal to some work, and takes it back afterwards. */
  lend: (work: () => Promise<void>) => Promise<void> = (work) => work();

  constructor(options: TopOptions) {
    this.#options = options;
    this.#now = options.now ?? Date.now;
    this.#rounds = new Rounds(options.round, () => this.onChange());
    this.#screens = [
      new ClusterScreen(options.state, options.clientOf, options.power, options.context),
      ...(options.screens?.(() => this.#changed()) ?? []),
    ];
  }

  /** Polls the members now and periodically from then on. */
  start(): void {
    void this.#rounds.round();
  }

  close(): void {
    this.#isClosed = true;
    this.#rounds.close();
    clearTimeout(this.#drawing);
    this.#screen.close?.();
  }

  /**
   * Schedules a redraw: the first at once, further ones together, since a watch may have thousands
   * of events.
   */
  #changed(): void {
    if (this.#isClosed || this.#drawing !== undefined) return;
    const waitMs = Math.max(this.#drawnMs + DRAW_MS - performance.now(), 0);
    this.#drawing = setTimeout(() => {
      this.#drawing = undefined;
      this.#drawnMs = performance.now();
      this.onChange();
    }, waitMs);
  }

  get #screen(): Screen {
    const shown = this.#isHelping ? this.#help : this.#screens[this.#chosen];
    return this.#palette ?? shown ?? this.#help;
  }

  /** All rows of the screen, top to bottom. */
  rows(size: Size): Row[] {
    if (size.columns < SIZE_MIN.columns || size.rows < SIZE_MIN.rows) return smallFrame(size);
    const { state, context } = this.#options;
    const title = titleRow(state, this.#rounds.pace, size.columns, { context });
    const banner = this.#bannerRows(size);
    // The keys that work can depend on what fits, so the body is drawn before its two last rows.
    const body = this.#screen.rows({ ...size, rows: size.rows - 3 - banner.length }, this.#now());
    const rows = frame(size, title, body, [
      ...banner,
      this.#keysRow(),
      this.#lastRow(size.columns),
    ]);
    this.#drawn = rows;
    return rows;
  }

  /** Empty where the screens would get fewer rows than they need. */
  #bannerRows({ columns, rows }: Size): Row[] {
    const { banner } = this.#options;
    if (banner === undefined || rows < SIZE_MIN.rows + BANNER_ROWS) return [];
    const [key, effect] = banner.command();
    const text = ` ${escapeForTerminal(banner.text)}`;
    const more = ` ${escapeForTerminal(banner.more ?? "")}`;
    const hasMore = more !== " " && widthOf(more) <= columns && rows > SIZE_MIN.rows + BANNER_ROWS;
    const labelled = ` ${banner.label} ${text}`;
    return [
      row(widthOf(labelled) <= columns ? labelled : text, { color: "cyan" }),
      ...(hasMore ? [row(more, { color: "cyan" })] : []),
      hintSpans([[key, effect]], KEYS_GAP),
    ];
  }

  /** The keys of the present screen that work now. */
  #ownHints(): readonly Hint[] {
    const changes = this.#options.allowsChanges === true ? this.#screen.changeHints?.() : undefined;
    return [...(this.#screen.hints?.() ?? []), ...(changes ?? [])];
  }

  #keysRow(): Row {
    const hints = hintSpans(this.#ownHints(), KEYS_GAP);
    const hasMore = (this.#screen.changeHints?.() ?? []).length > 0;
    if (!hasMore || this.#options.allowsChanges === true) return hints;
    return [...hints, { text: `${KEYS_GAP}changes need --allow-changes`, dimColor: true }];
  }

  #lastRow(columns: number): Row {
    if (this.#prompt !== undefined) {
      return row(` ${this.#prompt.label} ${escapeForTerminal(this.#prompt.text)}▏`, { bold: true });
    }
    if (this.#change !== undefined) {
      const { context } = this.#options;
      const answers: Row = [
        { text: ` ${context === undefined ? "" : `[${context}] `}${this.#change.question}  ` },
        { text: "y: yes", onClick: () => "y" },
        { text: ", any other key: no", onClick: () => "<escape>" },
      ];
      return answers.map((span) => ({ ...span, bold: true, inverse: true }));
    }
    if (this.#note !== "") return row(` ${this.#note}`, { bold: true });
    const screens = this.#screens.map(({ name }) => name);
    const chosen = this.#isHelping ? -1 : this.#chosen;
    return footerRow(screens, chosen, columns);
  }

  /**
   * Handles keys that arrived together; false if one ends the program. None of them can answer a
   * question caused by another one.
   */
  pressAll(keys: readonly Key[]): boolean {
    const before = this.#change;
    for (const key of keys) {
      if (!this.press(key)) return false;
      if (this.#change !== undefined && this.#change !== before) break;
    }
    return true;
  }

  /** Handles pasted text, which is not interpreted as keys. */
  paste(text: string): void {
    if (this.#prompt === undefined) return;
    this.#prompt.text = (this.#prompt.text + text).slice(0, TEXT_LENGTH_MAX);
    this.#screen.filter?.(this.#prompt.text);
  }

  /** Handles a key; false if it ends the program. */
  press(key: Key): boolean {
    this.#note = "";
    if (this.#prompt !== undefined) {
      const next = this.#type(this.#prompt, key);
      return next === undefined || this.press(next);
    }
    if (this.#change !== undefined) this.#decide(this.#change, key);
    else if (key === "q" || key === "<ctrl c>") return false;
    else if (!this.#offer(key) && !this.#pressCommon(key)) this.#screen.press(key);
    return true;
  }

  /** Asks for confirmation before a key changes the cluster; false for other keys. */
  #offer(key: Key): boolean {
    const screen = this.#screen;
    const isChange = screen.changeHints?.().some(([candidate]) => candidate === key) === true;
    if (!isChange) return false;
    if (this.#options.allowsChanges !== true) {
      this.#note = "nothing was changed: start top with --allow-changes";
      return true;
    }
    const work = screen.borrow?.(key);
    if (work !== undefined) void this.lend(() => this.#carryOut(work));
    else this.#change = screen.change?.(key);
    return true;
  }

  #decide(change: Action, key: Key): void {
    this.#change = undefined;
    if (key === "y") void this.#carryOut(change.run);
  }

  async #carryOut(work: () => Promise<string>): Promise<void> {
    this.#note = "working";
    try {
      this.#note = await work();
    } catch (error) {
      this.#note = `failed: ${failureText(error)}`;
    }
    this.#refresh(true);
    this.#changed();
  }

  /** Handles the mouse; false if it ends the program. */
  point({ what, column, row: at }: MouseEvent): boolean {
    if (what !== "click") {
      for (let step = 0; step < WHEEL_ROWS; step++) this.#screen.press(`<${what}>`);
      return true;
    }
    const key = spanAt(this.#drawn[at] ?? [], column)?.onClick?.();
    if (key === undefined) return true;
    // A clicked key is no part of a text that is being typed.
    if (this.#prompt !== undefined && !key.startsWith("<")) this.press("<escape>");
    return this.press(key);
  }

  /** Keys with the same effect on every screen. */
  #commands(): readonly Command[] {
    return [
      ...this.#screens.map(
        ({ name }, at): Command => [String(at + 1), `show ${name}`, () => this.#show(at)],
      ),
      ["r", "refresh now", () => this.#refresh(false)],
      ["p", "pause or resume", () => this.#rounds.pause()],
      ["+", "refresh less often", () => this.#rounds.changeInterval(1)],
      ["-", "refresh more often", () => this.#rounds.changeInterval(-1)],
      ...(this.#options.banner === undefined ? [] : [this.#options.banner.command()]),
      ["?", "help", () => this.#toggleHelp()],
      [":", "commands", () => this.#openPalette()],
    ];
  }

  /** Handles a key that the screen itself does not; false for others. */
  #pressCommon(key: Key): boolean {
    const screen = this.#screen;
    const command = this.#commands().find(([candidate]) => candidate === key);
    if (command !== undefined) command[2]();
    else if (key === "<escape>" && this.#isHelping) this.#isHelping = false;
    else if (key === "y" && screen.copy !== undefined) this.#copy(screen.copy());
    else if (key === "n" && screen.findNext !== undefined) screen.findNext();
    else if (key === "/" && screen.find !== undefined) {
      this.#prompt = { label: "/", text: "", use: (text) => void (text && screen.find?.(text)) };
    } else return false;
    return true;
  }

  #toggleHelp(): void {
    this.#isHelping = !this.#isHelping;
  }

  #openPalette(): void {
    const own = this.#ownHints();
    const common = this.#commands().map(([key, effect]): Hint => [key, effect]);
    const others = common.filter(([key]) => key !== ":" && !own.some(([known]) => known === key));
    const palette = new Palette([...own, ...others, ["q", "quit"]]);
    this.#palette = palette;
    this.#prompt = { label: ":", text: "", use: () => palette.chosen };
  }

  #copy(text: ByteText | undefined): void {
    if (text === undefined) return;
    const isTooLong = text.length > COPIED_BYTES_MAX;
    if (!isTooLong) this.control(clipboardSequence(text));
    this.#note = isTooLong ? "too long for the clipboard of a terminal" : "copied";
  }

  #show(at: number): void {
    const next = this.#screens[at];
    this.#isHelping = false;
    if (next === undefined || at === this.#chosen) return;
    this.#screen.close?.();
    this.#chosen = at;
    next.open?.();
  }

  /** Handles a key while a text is typed; returns a key to press instead, if any. */
  #type(prompt: Prompt, key: Key): Key | undefined {
    const { text, use } = prompt;
    if (key === "<up>" || key === "<down>") {
      this.#screen.press(key);
      return undefined;
    }
    if (key === "<escape>" || key === "<ctrl c>" || key === "<enter>") this.#prompt = undefined;
    else if (key === "<backspace>") prompt.text = [...text].slice(0, -1).join("");
    else if (!key.startsWith("<") || key === "<") {
      if (text.length < TEXT_LENGTH_MAX) prompt.text = text + key;
    }
    if (this.#prompt === undefined) this.#palette = undefined;
    this.#screen.filter?.(this.#prompt?.text ?? "");
    return key === "<enter>" ? use(text) : undefined;
  }

  #refresh(isAfterChange: boolean): void {
    this.#screen.refresh?.(isAfterChange);
    void this.#rounds.round();
  }
}

/**
 * Asks the terminal to copy a text (OSC 52). This works through SSH too, and the terminal does not
 * answer.
 */
function clipboardSequence(text: ByteText): string {
  return `\x1b]52;c;${Buffer.from(encodeText(text)).toString("base64")}\x07`;
}
