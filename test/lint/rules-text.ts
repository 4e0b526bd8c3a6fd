// SPDX-License-Identifier: Apache-2.0

import { GROUPS, moduleTagsOf, testTagsOf } from "../support/harness/tags.ts";
import { isTestFile, type SourceFile, type Violation } from "./source-files.ts";

const LICENCE = "SPDX-License-Identifier: Apache-2.0";

/** The first line, or the second after `#!`, must name the licence. */
export function checkLicence(files: readonly SourceFile[]): Violation[] {
  return files.flatMap(({ path, text }) => {
    const [first = "", second = ""] = text.split("\n");
    const line = first.startsWith("#!") ? second : first;
    const marks = [`// ${LICENCE}`, `# ${LICENCE}`];
    return marks.includes(line)
      ? []
      : [{ path, line: 1, message: `does not begin with ${LICENCE}` }];
  });
}

// Split, so that this file does not match.
const markers: readonly (readonly [pattern: RegExp, what: string])[] = [
  [
    new RegExp(`\\b(${["TO" + "DO", "FIX" + "ME", "XX" + "X", "HA" + "CK"].join("|")})\\b`),
    "a leftover marker",
  ],
  [
    new RegExp(`@ts-(${"ig" + "nore"}|${"expect" + "-error"}|${"no" + "check"})`),
    "a silenced type error",
  ],
  [new RegExp(`/${"wo" + "rk"}/(main|shared|notes)\\b`), "a path of somebody's machine"],
  [/^\s*fc\.assert\(/, "a property that is not awaited, so its failure is not the test's"],
];

/** Finds marks of unfinished work and paths of a developer's machine. */
export function checkMarkers(files: readonly SourceFile[]): Violation[] {
  const violations: Violation[] = [];
  for (const { path, text } of files) {
    text.split("\n").forEach((content, index) => {
      for (const [pattern, what] of markers) {
        if (!pattern.test(content)) continue;
        violations.push({ path, line: index + 1, message: `contains ${what}` });
      }
    });
  }
  return violations;
}

/** Finds files that skip tests on some machines without giving a reason. */
export function checkLeftOut(files: readonly SourceFile[]): Violation[] {
  return files.flatMap(({ path, text }) => {
    const isSilent = /\b(?:skipIf|runIf)\(/.test(text) && !/\bleft out\b|\borLeftOut\(/.test(text);
    return isSilent ? [{ path, line: 1, message: "leaves tests out and does not say why" }] : [];
  });
}

/** Finds blocking waits that bypass `waitWhile`, which checks its condition again. */
export function checkWaits(files: readonly SourceFile[]): Violation[] {
  return files.flatMap(({ path, text }) => {
    const at = text.search(/\bAtomics\.wait(?:Async)?\(/);
    if (at < 0 || path === "src/base/wait-while.ts") return [];
    const line = text.slice(0, at).split("\n").length;
    return [{ path, line, message: "calls Atomics.wait: use waitWhile" }];
  });
}

/** Finds the first match of a pattern in each source file of the product, except the listed ones. */
function findInProduct(
  files: readonly SourceFile[],
  pattern: RegExp,
  message: string,
  except: readonly string[],
): Violation[] {
  return files.flatMap(({ path, text }) => {
    const isChecked = path.startsWith("src/") && !isTestFile(path) && !except.includes(path);
    const at = isChecked ? text.search(pattern) : -1;
    return at < 0 ? [] : [{ path, line: text.slice(0, at).split("\n").length, message }];
  });
}

/** Finds connections that use Node's name lookup, in which two slow names block all others. */
export function checkConnections(files: readonly SourceFile[]): Violation[] {
  const http = /(?<![.#\w])fetch\(|import \{[^}]*\b(?:get|request)\b[^}]*\} from "node:https?"/;
  const socket =
    /import \{[^}]*\b(?:connect|createConnection)\b[^}]*\} from "node:(?:net|tls|http2)"/;
  const lookup = /import \{[^}]*\blookup\b[^}]*\} from "node:dns/;
  const withoutResolver = files.filter(
    ({ text }) => !/\b(?:socketLookup|dialAddress)\b/.test(text),
  );
  return [
    ...findInProduct(files, http, "sends an HTTP request: use httpRequest", [
      "src/platform/http-request.ts",
      "src/server/peers/peer-request.ts",
    ]),
    // These connect to a path and to a loopback address.
    ...findInProduct(withoutResolver, socket, "connects without socketLookup", [
      "src/server/telemetry/journal.ts",
      "src/library/embed/peer-gate.ts",
    ]),
    // A listener's address is resolved once, at the start.
    ...findInProduct(files, lookup, "looks up a name: use addressesOf", [
      "src/platform/name-resolver.ts",
      "src/server/net/listener.ts",
    ]),
  ];
}

/** Finds `pipe`, which leaves its target waiting when the source fails. */
export function checkPipes(files: readonly SourceFile[]): Violation[] {
  // These relay between two sockets, and close each when the other closes.
  return findInProduct(files, /\.pipe\(/, "calls pipe: use pipeline", [
    "src/server/gateway/tcp-gateway.ts",
    "src/library/embed/peer-gate.ts",
  ]);
}

const SAMPLED = ["none", "essential", "slow"];
const WITH_ALL_CASES = ["thorough", ...GROUPS.filter((group) => group !== "release")];
/** The tags for which `npm test` or a step of CI runs the project of a folder. The first match applies. */
const TAGS_BY_FOLDER: readonly (readonly [folder: RegExp, tags: readonly string[]])[] = [
  [/^(?:test\/integration|bench\/tests)\//, [...SAMPLED, ...WITH_ALL_CASES, "release"]],
  [/^test\/(?:interop|stress)\//, WITH_ALL_CASES],
  [/^test\/kubernetes\//, ["thorough", "kubernetes"]],
  [/^test\/installed\//, ["thorough", "release"]],
  [/^test\/release\//, ["release"]],
  [/^(?:src|test\/(?:lint|sim|support))\//, SAMPLED],
];

/** Finds test files that would run nowhere, or in two places. */
export function checkTags(files: readonly SourceFile[]): Violation[] {
  return files.flatMap(({ path, text }) => {
    if (!path.endsWith(".test.ts")) return [];
    const allowed = TAGS_BY_FOLDER.find(([folder]) => folder.test(path))?.[1] ?? [];
    const [tag = "none", ...further] = moduleTagsOf(text);
    const found = (message: string): Violation[] => [{ path, line: 2, message }];
    if (!allowed.includes(tag) || further.length > 0)
      return found(`needs one of these tags: ${allowed.join(", ") || "none fits its folder"}`);
    // A single test can only move into the gate, from `npm test` or from a group.
    const toGate = GROUPS.includes(tag) ? "thorough" : "slow";
    const isValid = (each: string) =>
      each === toGate && tag !== "thorough" && allowed.includes(each);
    return testTagsOf(text).every(isValid)
      ? []
      : found(`a test of this file has a tag that does not fit ${tag}`);
  });
}
