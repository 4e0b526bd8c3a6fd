// SPDX-License-Identifier: Apache-2.0

import {
  type Document,
  isMap,
  isScalar,
  parseAllDocuments,
  type ScalarTag,
  type Tags,
  visit,
  type YAMLParseError,
} from "yaml";
import { encodingOf } from "../../base/text-encoding.ts";

export type Json = null | boolean | number | bigint | string | readonly Json[] | JsonObject;
export interface JsonObject {
  readonly [key: string]: Json;
}

/** A file that is no configuration, with etcd's message. */
export class YamlRefusal extends Error {}

export interface ConfigYaml {
  readonly root: Json;
  /** Keys that occur more than once in one section; the last one counts. */
  readonly repeated: readonly string[];
  /** The top-level sections that a later one of the same name replaces. */
  readonly replaced?: readonly (readonly [key: string, section: Json])[];
}

/** `0o17`, which is YAML 1.2 and which etcd's reader knows too. */
const octal: ScalarTag = {
  tag: "tag:yaml.org,2002:int",
  default: true,
  test: /^-?0o_*[0-7][0-7_]*$/,
  resolve: (text) => {
    const value = BigInt(text.replaceAll("_", "").replace("-", ""));
    return text.startsWith("-") ? -value : value;
  },
};

/** A text in Base64, behind `!!binary`. */
const binary: ScalarTag = {
  tag: "tag:yaml.org,2002:binary",
  resolve: (text, onError) => {
    const words = text.replace(/\s/g, "");
    const isWhole = words.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(words);
    if (!isWhole) onError("!!binary value contains invalid base64 data");
    return Buffer.from(words, "base64").toString();
  },
};

/** etcd reads such a number as a string: `3e81042` exceeds a float, and only decimal integers may exceed 64 bits. */
function overflows(text: string, value: unknown): boolean {
  if (typeof value === "number") return !Number.isFinite(value) && /\d/.test(text);
  if (typeof value !== "bigint") return false;
  if (/^[-+]?0[xbo]/.test(text)) return value >= 2n ** 64n || value < -(2n ** 63n);
  return Math.abs(Number(text.replaceAll("_", ""))) === Infinity;
}

/** The package's patterns for numbers also match texts such as `e1`, `.` and `0x_`, which are strings for etcd. */
function withDigit(tag: Tags[number]): Tags[number] {
  if (typeof tag === "string" || tag.collection || !tag.test || !/:(int|float)$/.test(tag.tag))
    return tag;
  const noNumber = String.raw`^(?![-+]?(?:[._]*(?:[eE]|$)|0[xb]_*$)|\._|\..*_(?!\d))`;
  const resolve: ScalarTag["resolve"] = (text, ...more) => {
    const resolved = tag.resolve(text, ...more);
    const value = isScalar(resolved) ? resolved.value : resolved;
    return overflows(text, value) ? text : resolved;
  };
  return { ...tag, resolve, test: new RegExp(`${noNumber}(?:${tag.test.source})`) };
}

/** Reads YAML, of which JSON is a part, in UTF-8, or in UTF-16 where a byte order mark says so. */
export function parseConfigYaml(given: string | Uint8Array): ConfigYaml {
  // Editors of long ago end lines with a carriage return alone, which is a line break in YAML.
  const text = (typeof given === "string" ? given : decode(given)).replace(/\r\n?/g, "\n");
  const documents = parseAllDocuments(text, {
    version: "1.1",
    uniqueKeys: false,
    intAsBigInt: true,
    merge: true,
    // YAML 1.1 knows times and base-60 numbers, etcd's reader does not.
    customTags: (tags: Tags) => [
      withDigit(octal),
      binary,
      ...tags
        .filter(
          (tag) =>
            typeof tag === "string" ||
            !/timestamp|binary|TIME/.test(`${tag.tag} ${"format" in tag ? tag.format : ""}`),
        )
        .map(withDigit),
    ],
  });
  const document = Array.isArray(documents) ? documents[0] : undefined;
  if (document === undefined) return { root: null, repeated: [] };
  const [error] = document.errors;
  if (error !== undefined) throw new YamlRefusal(yamlErrorText(error));
  const repeated = new Set<string>();
  visit(document, {
    Map: (_, map) => {
      const keys = map.items.map(({ key }) => String(isScalar(key) ? key.value : key));
      const seen = new Set<string>();
      for (const key of keys) {
        if (seen.has(key.toLowerCase())) repeated.add(key);
        seen.add(key.toLowerCase());
      }
    },
  });
  const root = toJson(document.toJS({ maxAliasCount: 100 }));
  return { root, repeated: [...repeated], replaced: replacedSections(document) };
}

function replacedSections(document: Document): [string, Json][] {
  const pairs = isMap(document.contents) ? document.contents.items : [];
  const keys = pairs.map(({ key }) => String(isScalar(key) ? key.value : key));
  return keys.flatMap((key, at): [string, Json][] => {
    const section = pairs[at]?.value;
    if (keys.lastIndexOf(key) === at || !isMap(section)) return [];
    return [[key, toJson(section.toJS(document, { maxAliasCount: 100 }))]];
  });
}

function decode(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes);
  if (encoding !== "utf-8") return new TextDecoder(encoding).decode(bytes);
  const utf8 = new TextDecoder("utf-8", { fatal: true });
  try {
    return utf8.decode(bytes);
  } catch {
    const lines = Buffer.from(bytes).toString("latin1").split("\n");
    const bad = lines.findIndex((line) =>
      Buffer.from(line, "latin1").toString().includes("\ufffd"),
    );
    throw new YamlRefusal(
      `error converting YAML to JSON: yaml: line ${bad + 1}: invalid UTF-8: save the file as UTF-8`,
    );
  }
}

function yamlErrorText(error: YAMLParseError): string {
  const line = error.linePos?.[0].line;
  const place = line === undefined ? "" : `line ${line}: `;
  const reason = (error.message.split("\n")[0] ?? "").replace(/ at line \d+, column \d+:?$/, "");
  return `error converting YAML to JSON: yaml: ${place}${reason}`;
}

function toJson(value: unknown): Json {
  if (value === null || value === undefined) return null;
  if (typeof value === "number" && !Number.isFinite(value)) {
    const text = Number.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
    throw new YamlRefusal(`error converting YAML to JSON: json: unsupported value: ${text}`);
  }
  switch (typeof value) {
    case "boolean":
    case "number":
    case "bigint":
    case "string":
      return value;
    case "object":
      if (Array.isArray(value)) return value.map(toJson);
      return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, toJson(inner)]));
    default:
      return String(value);
  }
}
