// SPDX-License-Identifier: Apache-2.0
// Writes src/kubernetes/fields.json.br: the messages that Kubernetes stores in etcd, with the
// numbers, names and types of their fields, from the `.proto` files of the modules in
// scripts/kubernetes/go.mod. The Go types beside them define a field's name in JSON and whether it
// is omitted when empty. Needs Go; only necessary to change the version of Kubernetes.

import { execFileSync } from "node:child_process";
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { brotliCompressSync } from "node:zlib";
import protobuf from "protobufjs";
import type { FieldRow, FieldTables } from "../src/kubernetes/field-tables.ts";

const moduleDir = join(import.meta.dirname, "kubernetes");
const target = join(import.meta.dirname, "../src/kubernetes/fields.json.br");
const OBJECT_META = "k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta";
const FIELDS_V1 = "k8s.io.apimachinery.pkg.apis.meta.v1.FieldsV1";

/**
 * A Go struct's information about a field: its name in JSON, which is empty if the field's own
 * fields are inlined.
 */
interface GoField {
  readonly json: string | undefined;
  readonly isLeftOut: boolean;
}

const UNTOLD: GoField = { json: undefined, isLeftOut: false };

function moduleFolders(): string[] {
  const required = readFileSync(join(moduleDir, "go.mod"), "utf8").matchAll(/^\t(k8s\.io\/\S+)/gm);
  const names = [...required].map(([, name = ""]) => name);
  const options = { cwd: moduleDir, encoding: "utf8" } as const;
  const answer = execFileSync("go", ["mod", "download", "-json", ...names], options);
  return [...answer.matchAll(/"Dir": "([^"]+)"/g)].map(([, folder = ""]) => folder);
}

/** The fields of the structs in a folder, by `Struct.protobufName`. */
function goFields(folder: string): Map<string, GoField> {
  const fields = new Map<string, GoField>();
  for (const file of globSync("*.go", { cwd: folder })) {
    let struct = "";
    for (const line of readFileSync(join(folder, file), "utf8").split("\n")) {
      struct = /^type (\w+) struct/.exec(line)?.[1] ?? struct;
      const name = /protobuf:"[^"]*\bname=(\w+)/.exec(line)?.[1];
      const [json, ...options] = /json:"([^"]*)"/.exec(line)?.[1]?.split(",") ?? [];
      if (name === undefined) continue;
      // A pointer distinguishes empty from absent, and only present fields were encoded.
      const isPointer = /^\t\w+\s+\*/.test(line);
      const isLeftOut = !isPointer && options.some((option) => /^omit/.test(option));
      fields.set(`${struct}.${name}`, { json, isLeftOut });
    }
  }
  return fields;
}

function typeName(field: protobuf.Field): string {
  const { resolvedType } = field.resolve();
  return resolvedType === null ? field.type : resolvedType.fullName.slice(1);
}

function rowsOf(type: protobuf.Type, known: ReadonlyMap<string, GoField>): FieldRow[] {
  return type.fieldsArray.map((field) => {
    const { json, isLeftOut } = known.get(`${type.name}.${field.name}`) ?? UNTOLD;
    // Types with a JSON format of their own need the field names for it.
    const name = json === undefined || json === "-" ? field.name : json;
    const shape = field instanceof protobuf.MapField ? "map" : field.repeated ? "list" : "one";
    return [field.id, name, typeName(field), shape, isLeftOut ? 1 : 0];
  });
}

function main(): void {
  const root = new protobuf.Root();
  const groups: Record<string, string> = {};
  const goByPackage = new Map<string, Map<string, GoField>>();
  for (const folder of moduleFolders()) {
    for (const file of globSync("**/generated.proto", { cwd: folder })) {
      const path = join(folder, file);
      const parsed = protobuf.parse(readFileSync(path, "utf8"), root, { keepCase: true });
      const name = parsed.package ?? "";
      goByPackage.set(name, goFields(dirname(path)));
      const register = join(dirname(path), "register.go");
      const group = existsSync(register)
        ? /GroupName = "([^"]*)"/.exec(readFileSync(register, "utf8"))?.[1]
        : undefined;
      const version = name.split(".").at(-1) ?? "";
      if (group !== undefined) groups[group === "" ? version : `${group}/${version}`] = name;
    }
  }
  root.resolveAll();
  const messages: Record<string, FieldRow[]> = {};
  const take = (name: string): void => {
    if (messages[name] !== undefined) return;
    const found = root.lookup(name);
    if (!(found instanceof protobuf.Type)) return;
    const rows = rowsOf(found, goByPackage.get(found.parent?.fullName.slice(1) ?? "") ?? new Map());
    messages[name] = rows;
    for (const [, , type] of rows) take(type);
  };
  // Stored objects have metadata; lists, options and reviews are never stored.
  for (const folder of Object.values(groups)) {
    const namespace = root.lookup(folder);
    if (!(namespace instanceof protobuf.Namespace)) continue;
    for (const type of namespace.nestedArray) {
      if (!(type instanceof protobuf.Type)) continue;
      if (type.fieldsArray.some((field) => typeName(field) === OBJECT_META)) {
        take(type.fullName.slice(1));
      }
    }
  }
  // Kubernetes 1.38 encodes this message by hand, and its `.proto` file no longer has the field.
  messages[FIELDS_V1] = [[1, "Raw", "bytes", "one", 0]];
  const tables: FieldTables = { groups, messages };
  const text = JSON.stringify(tables);
  writeFileSync(target, brotliCompressSync(text));
  const sizes = `${text.length} bytes, ${readFileSync(target).length} compressed`;
  console.log(`${Object.keys(messages).length} messages, ${sizes}`);
}

main();
