// SPDX-License-Identifier: Apache-2.0

import { join, relative, sep } from "node:path";
import {
  type ArrowFunction,
  type Block,
  type CallExpression,
  type Expression,
  type Node,
  type SourceFile,
  SyntaxKind,
} from "typescript/ast";
import {
  isArrowFunction,
  isAwaitExpression,
  isBinaryExpression,
  isBlock,
  isCallExpression,
  isExpressionStatement,
  isForOfStatement,
  isFunctionDeclaration,
  isFunctionExpression,
  isNewExpression,
  isNonNullExpression,
  isParenthesizedExpression,
  isPropertyAccessExpression,
  isReturnStatement,
  isTryStatement,
  isVoidExpression,
} from "typescript/ast/is";
import { API, type Project, SignatureKind, type Type } from "typescript/sync";
import { isTestFile, type Violation } from "./source-files.ts";

/** What runs for long, and for many. */
const JUDGED = /^src\/(?:server|client|platform|member\/conversion|library)\//;
const MESSAGE =
  "nobody hears when this promise fails, and that ends the process: give it a second function";

/** The end of a worker thread never fails. */
const TERMINATE = "terminate";

/**
 * Finds promises that nobody waits for and whose failure nobody hears. Each needs `.catch(f)` or
 * `.then(f, g)`, or comes from an async function that only waits inside of `try` with `catch`.
 *
 * `folder` has a `tsconfig.json`; the files that make up servers and the client library are judged, without tests.
 */
export function checkPromises(folder: string): Violation[] {
  const api = new API({ cwd: folder });
  try {
    const snapshot = api.createSnapshot({ openProjects: [join(folder, "tsconfig.json")] });
    const [project] = snapshot.getProjects();
    if (project === undefined) throw new Error(`${folder} has no tsconfig.json`);
    const judge = new PromiseJudge(project);
    return project.program.getSourceFileNames().flatMap((name) => {
      const path = relative(folder, name).split(sep).join("/");
      if (!JUDGED.test(path) || path.includes("/gen/") || isTestFile(path)) return [];
      const file = project.program.getSourceFile(name);
      if (file === undefined) return [];
      return judge.unheard(file).map((node) => {
        const line = file.text.slice(0, node.getStart(file)).split("\n").length;
        return { path, line, message: MESSAGE };
      });
    });
  } finally {
    api.close();
  }
}

class PromiseJudge {
  readonly #project: Project;
  readonly #functions = new Map<Node, boolean>();

  constructor(project: Project) {
    this.#project = project;
  }

  /** The promises of a file that nobody waits for, and that may fail. */
  unheard(file: SourceFile): Node[] {
    const dropped: Expression[] = [];
    const callbacks: ArrowFunction[] = [];
    const visit = (node: Node): void => {
      const isDropped = isExpressionStatement(node) || isVoidExpression(node);
      if (isDropped && !isBinaryExpression(node.expression)) dropped.push(node.expression);
      if (isArrowFunction(node) && isCallExpression(node.parent)) callbacks.push(node);
      node.forEachChild(visit);
    };
    visit(file);
    for (const callback of this.#promising(callbacks)) {
      if (this.#isResultDropped(callback)) dropped.push(callback);
    }
    return this.#promising(dropped).filter((expression) => !this.#isSafe(expression));
  }

  /** Those whose value, or whose result for functions, is a promise. */
  #promising<Kind extends Expression>(expressions: readonly Kind[]): Kind[] {
    if (expressions.length === 0) return [];
    const { checker } = this.#project;
    const values = expressions.map((each) =>
      isArrowFunction(each) && !isBlock(each.body) ? each.body : each,
    );
    const types = checker.getTypeAtLocation(values);
    return expressions.filter((each, index) => {
      const type = types[index];
      return (type !== undefined && this.#isPromise(type)) || isAsync(each);
    });
  }

  #isPromise(type: Type): boolean {
    return /(?:^|\| )Promise(?:Like)?</.test(this.#project.checker.typeToString(type));
  }

  /** Whether whoever calls this function back expects no result, such as an event. */
  #isResultDropped(callback: ArrowFunction): boolean {
    const { checker } = this.#project;
    const expected = checker.getContextualType(callback);
    if (expected === undefined) return false;
    const signatures = checker.getSignaturesOfType(expected, SignatureKind.Call);
    return (
      signatures.length > 0 &&
      signatures.every((signature) => {
        const result = checker.getReturnTypeOfSignature(signature);
        return result !== undefined && checker.typeToString(result) === "void";
      })
    );
  }

  /** Whether this cannot fail without somebody hearing of it. */
  #isSafe(given: Node): boolean {
    const node = bare(given);
    if (isArrowFunction(node)) return this.#isSafeFunction(node);
    if (isNewExpression(node)) return cannotReject(node.arguments?.[0]);
    if (!isCallExpression(node)) return false;
    const called = node.expression;
    if (isPropertyAccessExpression(called)) {
      const name = called.name.text;
      if (name === TERMINATE) return true;
      if (name === "catch" && node.arguments.length === 1) return true;
      if (name === "then" && node.arguments.length === 2) return true;
      if (name === "finally") return this.#isSafe(called.expression);
    }
    return this.#isSafeCall(node);
  }

  #isSafeCall(call: CallExpression): boolean {
    const signature = this.#project.checker.getResolvedSignature(call);
    const declaration = signature?.declaration?.resolve(this.#project);
    return declaration !== undefined && this.#isSafeFunction(declaration);
  }

  #isSafeFunction(declaration: Node): boolean {
    const known = this.#functions.get(declaration);
    if (known !== undefined) return known;
    // A function that calls itself is as safe as the rest of it.
    this.#functions.set(declaration, true);
    const body = bodyOf(declaration);
    const isSafe = body !== undefined && (isBlock(body) ? this.#waits(body) : this.#isSafe(body));
    this.#functions.set(declaration, isSafe);
    return isSafe;
  }

  /** Whether all that a function waits for is safe, or stands in `try` with `catch`. */
  #waits(body: Block): boolean {
    let isSafe = true;
    const visit = (node: Node): void => {
      if (!isSafe || isFunction(node)) return;
      if (isTryStatement(node) && node.catchClause !== undefined) {
        visit(node.catchClause);
        if (node.finallyBlock !== undefined) visit(node.finallyBlock);
        return;
      }
      if (isAwaitExpression(node)) isSafe = this.#isSafe(node.expression);
      if (isForOfStatement(node) && node.awaitModifier !== undefined) isSafe = false;
      if (isReturnStatement(node) && node.expression !== undefined) {
        const [promise] = this.#promising([node.expression]);
        if (promise !== undefined) isSafe = this.#isSafe(promise);
      }
      node.forEachChild(visit);
    };
    visit(body);
    return isSafe;
  }
}

function isAsync(node: Node): boolean {
  if (!isArrowFunction(node)) return false;
  return node.modifiers?.some(({ kind }) => kind === SyntaxKind.AsyncKeyword) === true;
}

function bare(node: Node): Node {
  const isWrapped =
    isParenthesizedExpression(node) || isVoidExpression(node) || isNonNullExpression(node);
  return isWrapped ? bare(node.expression) : node;
}

function isFunction(node: Node): boolean {
  return isArrowFunction(node) || isFunctionExpression(node) || isFunctionDeclaration(node);
}

function bodyOf(declaration: Node): Block | Expression | undefined {
  return "body" in declaration ? (declaration.body as Block | Expression | undefined) : undefined;
}

/** `new Promise((resolve) => …)`: there is nothing to fail with. */
function cannotReject(executor: Expression | undefined): boolean {
  return executor !== undefined && isArrowFunction(executor) && executor.parameters.length < 2;
}
