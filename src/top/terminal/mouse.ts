// SPDX-License-Identifier: Apache-2.0

/** A click or a turn of the wheel; the first column and row are 0. */
export interface MouseEvent {
  readonly what: "click" | "up" | "down";
  readonly column: number;
  readonly row: number;
}

/** Makes the terminal report clicks and the wheel; with Shift, it still selects text. */
export const MOUSE_ON = "\x1b[?1000h\x1b[?1006h";
export const MOUSE_OFF = "\x1b[?1006l\x1b[?1000l";

const REPORTS = /\p{Cc}\[<(\d+);(\d+);(\d+)M/gu;
const WHAT: Readonly<Record<number, MouseEvent["what"]>> = { 0: "click", 64: "up", 65: "down" };

/** The reports in some input, without those of other buttons. */
export function mouseEvents(input: string): readonly MouseEvent[] {
  return [...input.matchAll(REPORTS)].flatMap(([, button, column, row]) => {
    const what = WHAT[Number(button)];
    return what === undefined ? [] : [{ what, column: Number(column) - 1, row: Number(row) - 1 }];
  });
}
