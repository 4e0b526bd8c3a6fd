// SPDX-License-Identifier: Apache-2.0

/** A field of a stored object, or the object itself, in the object's own encoding. */
export interface Part {
  /** Equal parts have equal texts. */
  readonly text: string;
  /** Undefined if the part counts as one value. */
  open(): Fields | undefined;
}

/** The fields of a message, the entries of a map, or the items of a list by their merge keys. */
export interface Fields {
  readonly parts: ReadonlyMap<string, Part>;
  /** A map or a list, which is absent if it is empty. Only in a list does the order matter. */
  readonly shape: "message" | "map" | "list";
  /** The same field with other parts. */
  close(parts: ReadonlyMap<string, Part>): Part;
  /** A new part for one of the fields of a message. */
  create(name: string, value: Scalar): Part;
}

/** Only protobuf has bytes. */
export type Scalar = string | number | Date | Uint8Array;

export function partAt(root: Part | undefined, ...path: readonly string[]): Part | undefined {
  return path.reduce((part, name) => part?.open()?.parts.get(name), root);
}

/** Unchanged if the path does not lead to a message. */
export function withValue(
  root: Part,
  [name = "", ...rest]: readonly string[],
  value: Scalar,
): Part {
  const fields = root.open();
  const child = fields?.parts.get(name);
  const part =
    rest.length === 0 ? fields?.create(name, value) : child && withValue(child, rest, value);
  return fields && part ? fields.close(new Map(fields.parts).set(name, part)) : root;
}
