// SPDX-License-Identifier: Apache-2.0

import { createContext, Script } from "node:vm";
import { errorText } from "../../../base/error-text.ts";
import { errorCode } from "../../../base/system-error.ts";
import { escapeForTerminal } from "../../../base/terminal-text.ts";
import { badArguments, CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";

export interface PatternOptions {
  readonly isFixed: boolean;
  readonly ignoresCase: boolean;
  readonly extent: "any" | "word" | "line";
}

/** Of a pattern in an error. */
const SHOWN_LENGTH_MAX = 200;

/** JavaScript would read these parts of grep's syntax as something else, without an error. */
const POSIX: Readonly<Record<string, string>> = {
  "[:alnum:]": "A-Za-z0-9",
  "[:alpha:]": "A-Za-z",
  "[:blank:]": " \\t",
  "[:cntrl:]": "\\x00-\\x1f\\x7f",
  "[:digit:]": "0-9",
  "[:graph:]": "!-~",
  "[:lower:]": "a-z",
  "[:print:]": " -~",
  "[:punct:]": "!-/:-@\\[-`{-~",
  "[:space:]": "\\s",
  "[:upper:]": "A-Z",
  "[:xdigit:]": "0-9A-Fa-f",
  "\\<": "\\b(?=\\w)",
  "\\>": "\\b(?<=\\w)",
};

/**
 * A global expression that matches what any of the patterns does. As in grep, each line of a pattern is one.
 * @throws {CommandFailure} for an invalid pattern
 */
export function compilePatterns(patterns: readonly string[], options: PatternOptions): RegExp {
  const flags = options.ignoresCase ? "gisu" : "gsu";
  let groups = 0;
  const sources = patterns
    .flatMap((pattern) => pattern.split("\n"))
    .map((pattern) => {
      if (options.isFixed) return RegExp.escape(pattern);
      const { source } = compile(translated(pattern, 0), flags);
      const joined = translated(pattern, groups);
      groups += (compile(`${source}|`, "u").exec("")?.length ?? 1) - 1;
      return joined;
    });
  const any = compile(`(?:${sources.join("|")})`, flags);
  const letter = String.raw`[\p{L}\p{N}_]`;
  const [word, line] = [`(?<!${letter})${any.source}(?!${letter})`, `^${any.source}$`];
  return compile({ any: any.source, word, line }[options.extent], any.flags);
}

/** An escape, a list in brackets, a count, or a brace or bracket on its own. */
const PART =
  /\\[pPu]\{[^{}]*\}|\\.|\[\^?\]?(?:\[:[a-z]+:\]|\\.|[^\]\\])*\]|\{(?:\d+,?\d*|,\d+)\}|[{}\]]/gsu;

/**
 * A pattern in JavaScript's syntax for Unicode, which rejects some of what grep accepts.
 * @param groupsBefore those of earlier patterns, by which back-references move
 */
function translated(pattern: string, groupsBefore: number): string {
  return pattern.replace(PART, (part) => {
    if (part.length === 1) return `\\${part}`;
    if (part.startsWith("{")) return part.replace("{,", "{0,");
    if (/^\\[1-9]$/.test(part)) return `(?:\\${Number(part[1]) + groupsBefore})`;
    return part.startsWith("[") ? translatedList(part) : (POSIX[part] ?? translatedEscape(part));
  });
}

/** In grep, any character but a letter or a digit stands for itself after a backslash. */
function translatedEscape(escaped: string): string {
  return /^\\[A-Za-z\d]/.test(escaped) ? escaped : `\\u{${escaped.codePointAt(1)?.toString(16)}}`;
}

function translatedList(list: string): string {
  const members = list
    // In grep, a bracket right after the opening one is a member of the list.
    .replace(/^(\[\^?)\](?=.)/s, "$1\\]")
    .replace(/\\.|(?!^)\[:[a-z]+:\]/gsu, (part) => {
      const known = part.startsWith("\\") ? translatedEscape(part) : POSIX[part];
      if (known === undefined) throw badArguments(`invalid pattern: there is no class ${part}`);
      return known;
    });
  // Beside a class, as in `[\w-.]`, a hyphen makes no range.
  return members.replace(/(?<=\\[dsw])-|-(?=\\[dsw])/gi, "\\-");
}

function compile(source: string, flags: string): RegExp {
  try {
    const expression = new RegExp(source, flags);
    // Only its first use shows that an expression is too large.
    "".search(expression);
    return expression;
  } catch (error) {
    const reason = errorText(error).replace(/^.*: /s, "").toLowerCase();
    const shown =
      source.length > SHOWN_LENGTH_MAX ? `${source.slice(0, SHOWN_LENGTH_MAX)}…` : source;
    const advice = /too large|overflow/.test(reason)
      ? "shorten it"
      : "-F searches for the text as it is";
    throw badArguments(`invalid pattern ${escapeForTerminal(shown)}: ${reason}; ${advice}`);
  }
}

const CALL = new Script("work()");
const ATTEMPTS_MAX = 3;

/**
 * Runs synchronous work that may be repeated. An expression such as `(a+)+b` can backtrack for years,
 * and only a script's timeout interrupts it.
 * @throws {CommandFailure} after `limitMs`
 */
export function withTimeLimit(limitMs: number): <T>(work: () => T) => T {
  const context = createContext({});
  const timeout = Math.min(Math.max(Math.ceil(limitMs), 1), 2 ** 31);
  return (work) => {
    context["work"] = work;
    for (let attempt = 1; ; attempt++) {
      const start = process.cpuUsage();
      try {
        return CALL.runInContext(context, { timeout });
      } catch (cause) {
        const isLate = errorCode(cause) === "ERR_SCRIPT_EXECUTION_TIMEOUT";
        if (!isLate && !(cause instanceof RangeError)) throw cause;
        // The time also passes while the process is suspended.
        const hasRun = process.cpuUsage(start).user / 1000 > timeout / 10;
        if (isLate && !hasRun && attempt < ATTEMPTS_MAX) continue;
        const remedy = "avoid nested repetitions such as (a+)+ and a leading .*, or use -F";
        const limit = isLate ? "within --command-timeout" : "on so long a line";
        throw new CommandFailure(ExitCode.error, `the pattern cannot finish ${limit}: ${remedy}`, {
          cause,
        });
      }
    }
  };
}
