// SPDX-License-Identifier: Apache-2.0
//
// A custom resource. Its schema is not at hand, so its lists count as one value each.

import { exactJson } from "../base/exact-json.ts";
import type { Fields, Part, Scalar } from "./part.ts";

type Members = Readonly<Record<string, unknown>>;

const MAPS = /\.metadata\.(labels|annotations)$/;
const MERGE_KEYS: ReadonlyMap<string, (item: Members) => unknown> = new Map([
  [".metadata.finalizers", (item: unknown) => item],
  [".metadata.ownerReferences", (item: Members) => item["uid"]],
  [
    ".metadata.managedFields",
    (item: Members) => [item["manager"], item["operation"], item["subresource"]],
  ],
]);
/** Deeper objects count as one value. */
const DEPTH_MAX = 64;

export class JsonPart implements Part {
  readonly value: unknown;
  readonly #path: string;
  readonly #depth: number;
  #text: string | undefined;

  constructor(value: unknown, path = "", depth = 0) {
    this.value = value;
    this.#path = path;
    this.#depth = depth;
  }

  get text(): string {
    this.#text ??= exactJson(this.value);
    return this.#text;
  }

  open(): Fields | undefined {
    const { value } = this;
    if (typeof value !== "object" || value === null || this.#depth >= DEPTH_MAX) return undefined;
    if (Array.isArray(value)) return this.#items(value);
    const child = (name: string, member: unknown) =>
      new JsonPart(member, `${this.#path}.${name}`, this.#depth + 1);
    return {
      parts: new Map(Object.entries(value).map(([name, each]) => [name, child(name, each)])),
      shape: MAPS.test(this.#path) ? "map" : "message",
      close: (parts) => this.#with(Object.fromEntries(membersOf(parts))),
      create: (name, scalar) => child(name, jsonOf(scalar)),
    };
  }

  #items(items: readonly Members[]): Fields | undefined {
    const keyOf = MERGE_KEYS.get(this.#path);
    if (keyOf === undefined) return undefined;
    const parts = new Map(
      items.map((item) => [`${keyOf(item ?? {})}`, new JsonPart(item, "", DEPTH_MAX)]),
    );
    if (parts.size < items.length) return undefined;
    return {
      parts,
      shape: "list",
      close: (others) => this.#with(membersOf(others).map(([, item]) => item)),
      create: (_, scalar) => new JsonPart(jsonOf(scalar)),
    };
  }

  #with(value: unknown): Part {
    return new JsonPart(value, this.#path, this.#depth);
  }
}

/** The versions of one object are merged only if they have one encoding. */
function membersOf(parts: ReadonlyMap<string, Part>): [string, unknown][] {
  return [...parts].map(([name, part]) => [name, (part as JsonPart).value]);
}

function jsonOf(value: Scalar): unknown {
  return value instanceof Date ? value.toISOString().replace(/\.\d+Z$/, "Z") : value;
}
