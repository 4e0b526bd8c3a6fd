// SPDX-License-Identifier: Apache-2.0

import { setImmediate } from "node:timers/promises";
import { Box, Text, useApp, useInput, usePaste, useStdin, useStdout, useWindowSize } from "ink";
import { createElement, type ReactNode, useEffect, useReducer } from "react";
import type { Row, Span } from "../row.ts";
import type { Top } from "../top.ts";
import { keysOf } from "./keys.ts";
import { MOUSE_OFF, MOUSE_ON, mouseEvents } from "./mouse.ts";

export interface InkScreenProps {
  readonly top: Top;
  /** Suspends the process until the shell continues it. */
  readonly suspend: () => void;
  readonly isColoured: boolean;
  /** Whether clicks and the wheel are for `top` instead of the terminal. */
  readonly hasMouse?: boolean;
}

/** Draws the rows of `top` and passes on the pressed keys. */
export function InkScreen({
  top,
  suspend,
  isColoured,
  hasMouse = false,
}: InkScreenProps): ReactNode {
  const size = useWindowSize();
  const { exit, suspendTerminal } = useApp();
  const { stdin } = useStdin();
  const { stdout } = useStdout();
  const [, draw] = useReducer((count: number) => count + 1, 0);
  useEffect(() => {
    top.onChange = draw;
    top.control = (sequence) => void stdout.write(sequence);
    // Ink passes on keys only.
    const onData = (input: string | Buffer): void => {
      const events = mouseEvents(input.toString());
      if (!events.every((event) => top.point(event))) exit();
      if (events.length > 0) draw();
    };
    const setMouse = (isOn: boolean): void => {
      if (!hasMouse) return;
      top.control(isOn ? MOUSE_ON : MOUSE_OFF);
      if (isOn) stdin.on("data", onData);
      else stdin.off("data", onData);
    };
    top.lend = async (work) => {
      setMouse(false);
      await suspendTerminal(async () => {
        await stopReading(stdin);
        await work();
      });
      setMouse(true);
    };
    setMouse(true);
    top.start();
    return () => {
      setMouse(false);
      top.close();
    };
  }, [top, suspendTerminal, exit, stdin, stdout, hasMouse]);
  useInput((input, key) => {
    const keys = keysOf(input, key);
    if (keys[0] === "<ctrl z>") void top.lend(async () => suspend());
    else if (!top.pressAll(keys)) exit();
    draw();
  });
  usePaste((text) => {
    top.paste(text);
    draw();
  });
  const { columns: width, rows: height } = size;
  const rows = top
    .rows(size)
    .map((spans) => (isColoured ? spans : spans.map(colourless)))
    .map(textOf);
  return createElement(Box, { flexDirection: "column", width, height, overflow: "hidden" }, rows);
}

/**
 * Ink only removes its listener. The read that is pending would take the first input meant for the
 * editor. A stream notices the removal, and then the pause, on a later tick.
 */
async function stopReading(stdin: NodeJS.ReadableStream): Promise<void> {
  await setImmediate();
  stdin.pause();
  await setImmediate();
}

/** Text with a background must stand out without colours too. */
function colourless({ color: _, backgroundColor, ...span }: Span): Span {
  return backgroundColor === undefined ? span : { ...span, inverse: true };
}

function textOf(spans: Row, at: number): ReactNode {
  const [only] = spans;
  if (spans.length === 1 && only !== undefined) {
    const { text, onClick: _, ...style } = only;
    return createElement(Text, { key: at, wrap: "truncate", ...style }, text);
  }
  const parts = spans.map(({ text, onClick: _, ...style }, index) =>
    createElement(Text, { key: index, ...style }, text),
  );
  // An empty text has no height.
  return createElement(Text, { key: at, wrap: "truncate" }, spans.length === 0 ? " " : parts);
}
