// SPDX-License-Identifier: Apache-2.0

import { WireWriter } from "../../../src/base/wire-writer.ts";
import { fieldTables } from "../../../src/kubernetes/field-tables.ts";

type Members = Readonly<Record<string, unknown>>;

interface KubernetesObject extends Members {
  readonly kind: string;
  readonly apiVersion: string;
}

/** An object, written as in YAML, in the form in which kube-apiserver stores it. */
export function storedObject({ kind, apiVersion, ...members }: KubernetesObject): Buffer {
  const type = `${fieldTables().groups[apiVersion]}.${kind}`;
  const typeMeta = Buffer.concat([field(1, Buffer.from(apiVersion)), field(2, Buffer.from(kind))]);
  return Buffer.concat([Buffer.from("k8s\0"), field(1, typeMeta), field(2, fields(members, type))]);
}

function fields(members: Members, message: string): Buffer {
  const rows = fieldTables().messages[message] ?? [];
  const parts = rows.flatMap(([number, name, type, shape]) => {
    const value = members[name];
    if (value === undefined) return [];
    if (shape === "list")
      return (value as unknown[]).map((one) => field(number, content(one, type)));
    if (shape === "one") return [field(number, content(value, type))];
    return Object.entries(value as Members).map(([key, one]) =>
      field(number, Buffer.concat([field(1, Buffer.from(key)), field(2, content(one, type))])),
    );
  });
  return Buffer.concat(parts);
}

function content(value: unknown, type: string): Buffer | number {
  if (typeof value === "number" || typeof value === "boolean") return Number(value);
  if (typeof value !== "string") return fields(value as Members, type);
  if (type.endsWith(".Time")) return field(1, Date.parse(value) / 1000);
  return type.endsWith(".Quantity") ? field(1, Buffer.from(value)) : Buffer.from(value);
}

function field(number: number, value: Buffer | number): Buffer {
  const writer = new WireWriter();
  writer.uint32(number * 8 + (typeof value === "number" ? 0 : 2));
  if (typeof value === "number") writer.number64(value);
  else writer.bytes(value);
  return Buffer.from(writer.copy());
}
