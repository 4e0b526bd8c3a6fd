// SPDX-License-Identifier: Apache-2.0
//
// Messages in which every field of `proto` is set, so that a test of hand-written code sees a new field.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import protobuf from "protobufjs";
import type { MessageCodec } from "../../../src/api/message-codec.ts";

const DIRECTORY = join(import.meta.dirname, "../../../proto");

export const protoTypes = new protobuf.Root();
for (const file of readdirSync(DIRECTORY).filter((name) => name.endsWith(".proto")))
  protobuf.parse(readFileSync(join(DIRECTORY, file), "utf8"), protoTypes, { keepCase: true });
protoTypes.resolveAll();

/** The fields of a message at any depth, as paths such as `kvs.lease`. */
export function fieldPaths(typeName: string): string[] {
  const paths = new Set<string>();
  sample(protoTypes.lookupType(typeName), [], (path) => void paths.add(path));
  return [...paths];
}

/** An encoded message with all fields set, except the one at the path `without`. */
export function everyFieldBytes(typeName: string, without?: string): Uint8Array {
  const type = protoTypes.lookupType(typeName);
  const [fields = {}] = sample(type, [], (path) => path === without);
  return new Uint8Array(type.encode(type.fromObject(fields)).finish());
}

export function everyField<T>(codec: MessageCodec<T>, without?: string): T {
  return codec.decode(everyFieldBytes(codec.typeName, without));
}

/** One message, or one for each member of its oneof. A type contains itself only once. */
function sample(
  type: protobuf.Type,
  above: readonly protobuf.Field[],
  isLeftOut: (path: string) => boolean | undefined,
): object[] {
  const members = type.fieldsArray.flatMap((field) => {
    if (above.includes(field)) return [];
    const { name, repeated, resolvedType } = field;
    const path = [...above, field].map((each) => each.name).join(".");
    const values =
      resolvedType instanceof protobuf.Type
        ? sample(resolvedType, [...above, field], isLeftOut)
        : isLeftOut(path)
          ? []
          : [scalar(field, path)];
    return [{ field, member: { [name]: repeated ? values : values[0] } }];
  });
  const { common = [], choices = [] } = Object.groupBy(members, ({ field }) =>
    field.partOf && field.partOf.fieldsArray.length > 1 ? "choices" : "common",
  );
  const base = Object.assign({}, ...common.map(({ member }) => member));
  return choices.length === 0 ? [base] : choices.map(({ member }) => ({ ...base, ...member }));
}

/** Values differ between fields, so that two exchanged fields are noticed. */
function scalar({ type, resolvedType }: protobuf.Field, path: string): unknown {
  if (resolvedType instanceof protobuf.Enum) return 1;
  if (type === "bytes") return Buffer.from(path);
  if (type === "string") return path;
  return type === "bool" ? true : 1 + (crc32(path) % 1_000_000);
}
