// SPDX-License-Identifier: Apache-2.0

import { parseGoDuration } from "../../../src/base/go-duration.ts";

/** What a failpoint does, as pairs of one of these and a number, so that threads can share it. */
export const Step = {
  end: 0,
  /** Goes on to the next term, but for so many of a million times. */
  chance: 1,
  /** The same, but for the next so many times. */
  times: 2,
  /** Ends; all others do so, too. */
  nothing: 3,
  print: 4,
  panic: 5,
  /** For so many milliseconds. */
  sleep: 6,
} as const;

const MILLION = 1_000_000;
const TERM =
  /((?:\d+(?:\.\d*)?%|\d+\*)*)(off|return|print|panic|sleep)(?:\((|"(?:[^"\\]|\\.)*"|-?\d+|true|false)\))?(?:->(?!$)|$)/y;

/**
 * gofail's terms, for example `2*sleep(100)->50.0%panic`: the first one that its counts and chances let
 * through is done. Undefined if the text is none. A value to `return` changes nothing here.
 */
export function parseTerms(text: string): number[] | undefined {
  const steps: number[] = [];
  TERM.lastIndex = 0;
  do {
    const [, conditions = "", action = "", value = ""] = TERM.exec(text) ?? [];
    for (const [, number, kind] of conditions.matchAll(/([\d.]+)([%*])/g)) {
      if (kind === "%") steps.push(Step.chance, Math.round((Number(number) / 100) * MILLION));
      else steps.push(Step.times, Number(number));
    }
    const last = lastStep(action, value);
    if (last === undefined) return undefined;
    steps.push(...last);
  } while (TERM.lastIndex < text.length);
  return steps;
}

/** `name=terms;name=terms`, as in GOFAIL_FAILPOINTS. Undefined if a part is neither. */
export function parseSettings(
  text: string,
): (readonly [name: string, terms: string])[] | undefined {
  const parts = text.split(";").filter((part) => part !== "");
  const pairs = parts.map((part) => part.split("="));
  if (pairs.some(({ length }) => length !== 2)) return undefined;
  return pairs.map(([name = "", terms = ""]) => [name, terms]);
}

function lastStep(action: string, value: string): readonly number[] | undefined {
  switch (action) {
    case "off":
    case "return":
      return [Step.nothing, 0];
    case "print":
      return [Step.print, 0];
    case "panic":
      return [Step.panic, 0];
    case "sleep": {
      const ms = milliseconds(value);
      return ms === undefined ? undefined : [Step.sleep, ms];
    }
    default:
      return undefined;
  }
}

/** `100` or `"1.5s"`. */
function milliseconds(value: string): number | undefined {
  if (/^\d+$/.test(value)) return Number(value);
  const duration = parseGoDuration(value.slice(1, -1));
  return duration.ok ? Number(duration.value / BigInt(MILLION)) : undefined;
}

/** Takes the next turn of a failpoint: the step to do and its number. Several threads may call it. */
export function takeTurn(steps: Int32Array, random: () => number): readonly [number, number] {
  let isLetThrough = true;
  for (let at = 0; at < steps.length; at += 2) {
    const step = Atomics.load(steps, at);
    const number = Atomics.load(steps, at + 1);
    if (step === Step.end) break;
    if (step === Step.chance) isLetThrough &&= random() * MILLION < number;
    else if (step === Step.times) isLetThrough &&= Atomics.sub(steps, at + 1, 1) > 0;
    else if (isLetThrough) return [step, number];
    else isLetThrough = true;
  }
  return [Step.end, 0];
}
