// SPDX-License-Identifier: Apache-2.0

/**
 * Makes `docs/reference/node-api.md` from the declarations and docstrings of what `etcdx/client` and
 * `etcdx/embed` export from `src/library`. TypeDoc needs the JavaScript API of TypeScript, which
 * version 7 does not have.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseAst } from "rolldown/parseAst";

type Statement = ReturnType<typeof parseAst>["body"][number];
type Export = Extract<Statement, { type: "ExportNamedDeclaration" }>;
type Declaration = NonNullable<Export["declaration"]>;
interface Span {
  readonly start: number;
  readonly end: number;
}

/** A declaration or member, without its implementation. */
interface Item {
  readonly name: string;
  readonly signature: string;
  readonly doc: string;
  readonly isMethod?: boolean;
  readonly members?: readonly Item[];
}

const HEAD = `# Node API reference

<!-- Generated from the docstrings in src/library by \`npm run build\`. -->

[Using etcd from Node](../node.md) is the guide. The messages and services of the gRPC API, such as
\`KVService\`, are also exported from \`etcdx/client\`, under their names in [the protocol](../../proto).
`;

/** @throws {Error} for a public declaration without a docstring */
export function apiReference(root: string): string {
  const parts = ["client", "embed"].flatMap((name) => {
    const items = exportedItems(join(root, "src/library", `${name}.ts`));
    const names = [...new Set(items.map((item) => item.name))];
    const index = names.map((each) => `[${each}](#${each.toLowerCase()})`).join(", ");
    const sections = names.map((each) => section(items.filter((item) => item.name === each)));
    return [`## etcdx/${name}\n`, `${index}\n`, ...sections];
  });
  return [HEAD, ...parts].join("\n");
}

/** The main class or function first, then the others by name. */
function exportedItems(entry: string): Item[] {
  const { statements, items } = read(entry);
  const imported = statements.flatMap(({ source, specifiers }) => {
    if (source?.value.startsWith("./") !== true) return [];
    const names = specifiers.map(({ local }) => ("name" in local ? local.name : local.value));
    return read(join(dirname(entry), source.value)).items.filter(({ name }) =>
      names.includes(name),
    );
  });
  const rank = ({ name }: Item): string => (/^(Etcd$|Keys$|start)/.test(name) ? ` ${name}` : name);
  return [...items, ...imported].sort((one, other) => rank(one).localeCompare(rank(other), "en"));
}

function read(path: string) {
  const text = readFileSync(path, "utf8");
  const { body } = parseAst(text, { lang: "ts" });
  const statements = body.filter((node) => node.type === "ExportNamedDeclaration");
  const items = statements.flatMap(({ declaration, start }) =>
    declaration === null ? [] : itemOf(text, declaration, docBefore(text, start)),
  );
  return { statements, items: withoutImplementations(items) };
}

function itemOf(text: string, node: Declaration, doc: string): Item[] {
  if (!("id" in node) || node.id?.type !== "Identifier") return [];
  const { name } = node.id;
  if (node.type === "ClassDeclaration" || node.type === "TSInterfaceDeclaration") {
    const members = node.body.body.flatMap((member) => memberOf(text, member));
    const signature = text.slice(node.start, node.body.start).trim();
    return [{ name, signature, doc, members: withoutImplementations(members) }];
  }
  const body = node.type === "FunctionDeclaration" ? node.body : null;
  return [{ name, doc, signature: signatureOf(text, node, body) }];
}

function memberOf(text: string, node: Span & { readonly type: string }): Item[] {
  const value: (Span & { body?: Span | null }) | null | undefined = Reflect.get(node, "value");
  const key: Span | undefined = Reflect.get(node, "key");
  const isMethod = node.type === "MethodDefinition" || node.type === "TSMethodSignature";
  const signature = signatureOf(text, node, isMethod ? value?.body : null);
  const doc = docBefore(text, node.start);
  const name = key === undefined ? "" : text.slice(key.start, key.end);
  const isHidden = /^(private|protected|override readonly name)\b/.test(
    text.slice(node.start, node.end),
  );
  if (name === "" || name.startsWith("#") || isHidden || doc.includes("@internal")) return [];
  const shown = name.startsWith("Symbol.") ? `[${name}]` : name;
  return [{ name: shown, signature, doc, isMethod: isMethod && !signature.startsWith("get ") }];
}

function signatureOf(text: string, node: Span, body: Span | null | undefined): string {
  const source = text.slice(node.start, body?.start ?? node.end);
  const indent = /[ ]*$/.exec(text.slice(0, node.start).replace(/export $/, ""))?.[0] ?? "";
  return source
    .replaceAll(`\n${indent}`, "\n")
    .replace(/^(override )?(async )?\*?/, "")
    .replace(/[;\s]+$/, "");
}

/** The last of several items of one name implements the overloads before it. */
function withoutImplementations(items: readonly Item[]): Item[] {
  return items.filter(
    ({ name }, at) => items[at - 1]?.name !== name || items[at + 1]?.name === name,
  );
}

function docBefore(text: string, start: number): string {
  const before = text.slice(0, start).trimEnd();
  if (!before.endsWith("*/")) return "";
  return before
    .slice(before.lastIndexOf("/**") + 3, -2)
    .replace(/^\s*\* ?/gm, "")
    .trim()
    .replace(/\n(?!@)/g, " ")
    .replace(/\n?@param (\w+)/g, "\n\n`$1`:")
    .replace(/\n?@throws \{(.*?)\}/g, "\n\nThrows `$1`")
    .trim();
}

function section(overloads: readonly Item[]): string {
  const [{ name, members = [] } = { name: "" }] = overloads;
  const properties = members.filter(({ isMethod }) => isMethod !== true);
  const rows = properties.map(({ signature, doc }) => {
    const plain = signature.replace(/^(readonly|get) | \| undefined$/g, "").replace("()", "");
    return `- \`${plain}\`${doc === "" ? "" : `: ${doc}`}\n`;
  });
  const methods = members.filter(({ isMethod }) => isMethod === true);
  return [
    `### ${name}\n`,
    ...overloads.map((item) => described(item, "")),
    ...(rows.length === 0 ? [] : [rows.join("")]),
    ...methods.map((method) => described(method, name)),
  ].join("\n");
}

function described({ name, signature, doc }: Item, owner: string): string {
  if (doc === "") throw new Error(`${owner} ${name} is public and needs a docstring`);
  if (!signature.includes("\n")) return `**\`${signature}\`**\n\n${doc}\n`;
  return `\`\`\`ts\n${signature}\n\`\`\`\n\n${doc}\n`;
}
