// SPDX-License-Identifier: Apache-2.0

import { compareBytes } from "../../base/bytes.ts";
import { invariant } from "../../base/invariant.ts";

/** Keys from `start` to `end`, which is excluded; without an end, all following keys. */
export interface Span {
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
}

type Side = 0 | 1;

class Node {
  readonly span: Span;
  /** The greatest end in this node's part of the tree. */
  lastEnd: Uint8Array | undefined;
  isRed = true;
  parent: Node | undefined;
  readonly children: [Node | undefined, Node | undefined] = [undefined, undefined];

  constructor(span: Span) {
    this.span = span;
    this.lastEnd = span.end;
  }

  /** The parent's child that this node is. */
  get side(): Side {
    return this.parent?.children[1] === this ? 1 : 0;
  }
}

/**
 * Spans in a red-black tree of etcd's shape. A range that ends before it starts has no keys, but etcd
 * may refuse a whole transaction because of it, and the reason is this shape: members that decide
 * differently would have different data.
 */
export class SpanTree {
  #root: Node | undefined;

  constructor(spans: readonly Span[]) {
    for (const span of spans) this.#insert(new Node(span));
    if (this.#root !== undefined) findLastEnds(this.#root);
  }

  /** Whether the spans cover the whole range. */
  covers(range: Span): boolean {
    let start: Uint8Array | undefined;
    let end: Uint8Array | undefined;
    let isWhole = true;
    visit(this.#root, range, ({ span }) => {
      if (start === undefined) ({ start, end } = span);
      else if (compareEnds(end, span.start) < 0) isWhole = false;
      else if (compareEnds(span.end, end) > 0) end = span.end;
      return isWhole;
    });
    return (
      isWhole &&
      start !== undefined &&
      compareBytes(start, range.start) <= 0 &&
      compareEnds(end, range.end) >= 0
    );
  }

  #insert(node: Node): void {
    let place = this.#root;
    let side: Side = 0;
    while (place !== undefined) {
      node.parent = place;
      side = isBefore(node.span, place.span) ? 0 : 1;
      place = place.children[side];
    }
    if (node.parent === undefined) this.#root = node;
    else node.parent.children[side] = node;
    this.#balance(node);
  }

  /** Restores the rule that a red node has a black parent. */
  #balance(added: Node): void {
    for (let node = added; node.parent?.isRed === true;) {
      const { parent } = node;
      const top = parent.parent;
      invariant(top !== undefined, "the root is black");
      const { side } = parent;
      const other = side === 0 ? 1 : 0;
      const uncle = top.children[other];
      if (uncle?.isRed === true) {
        parent.isRed = false;
        uncle.isRed = false;
        top.isRed = true;
        node = top;
        continue;
      }
      const isInner = node.side === other;
      if (isInner) this.#rotate(parent, side);
      (isInner ? node : parent).isRed = false;
      top.isRed = true;
      this.#rotate(top, other);
      break;
    }
    if (this.#root !== undefined) this.#root.isRed = false;
  }

  /** Moves a node down to this side; its child on the other side takes its place. */
  #rotate(node: Node, side: Side): void {
    const other = side === 0 ? 1 : 0;
    const risen = node.children[other];
    invariant(risen !== undefined, "a child takes the place of its parent");
    const moved = risen.children[side];
    node.children[other] = moved;
    if (moved !== undefined) moved.parent = node;
    if (node.parent === undefined) this.#root = risen;
    else node.parent.children[node.side] = risen;
    risen.parent = node.parent;
    risen.children[side] = node;
    node.parent = risen;
  }
}

function findLastEnds(node: Node): void {
  for (const child of node.children) {
    if (child === undefined) continue;
    findLastEnds(child);
    if (compareEnds(child.lastEnd, node.lastEnd) > 0) node.lastEnd = child.lastEnd;
  }
}

/** Visits spans that overlap the range, in order, until `see` returns false. */
function visit(node: Node | undefined, range: Span, see: (node: Node) => boolean): boolean {
  if (node === undefined) return true;
  const [before, after] = node.children;
  const place = placeOf(range, node.span);
  if (place < 0) return visit(before, range, see);
  if (place === 0) return visit(before, range, see) && see(node) && visit(after, range, see);
  const whole = { start: node.span.start, end: node.lastEnd };
  if (placeOf(whole, range) !== 0) return true;
  return visit(before, range, see) && visit(after, range, see);
}

/** Whether `a` is before `b` (-1), behind it (1), or overlaps it (0). */
function placeOf(a: Span, b: Span): -1 | 0 | 1 {
  if (compareBytes(a.start, b.start) < 0 && compareEnds(a.end, b.start) <= 0) return -1;
  return compareEnds(b.end, a.start) <= 0 ? 1 : 0;
}

function isBefore(a: Span, b: Span): boolean {
  return (compareBytes(a.start, b.start) || compareEnds(a.end, b.end)) < 0;
}

/** Compares keys, where undefined is behind every key. */
function compareEnds(a: Uint8Array | undefined, b: Uint8Array | undefined): number {
  if (a === undefined || b === undefined) return Number(a === undefined) - Number(b === undefined);
  return compareBytes(a, b);
}
