// SPDX-License-Identifier: Apache-2.0

import { Permission_Type } from "../../api/gen/authpb.ts";
import { AuthService, KVService, type RangeResponse } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { compareBytes } from "../../base/bytes.ts";
import { folderCut } from "../../base/folder-sizes.ts";
import { behind, prefixEnd } from "../../base/key-range.ts";
import { failureText } from "../../client/failure-text.ts";
import { RpcError } from "../../client/index.ts";
import { type Access, ALL_KEYS, callOptions, type KeyFacts, type KeyRange } from "../access.ts";
import { escapeForTerminal } from "../text.ts";

const KEYS_MAX = 1000;
/** Page size if all rows are needed, and skipping folders does not pay off. */
const ALL_KEYS_MAX = 10_000;
/** Page size after skipping a large folder: only the next row is needed. */
const JUMP_KEYS = 8;
/** Maximum number of rows of a folder; later ones are found with `/`. */
export const ROWS_MAX = 200_000;

/** A key, or all keys with the same name up to the next slash. */
export interface KeyRow {
  readonly label: string;
  /** For a folder, the name with its slash. */
  readonly key: Uint8Array;
  /** Undefined for a folder. */
  readonly facts: KeyFacts | undefined;
}

/** Reads only names, serializably from any member that answers. */
export async function readNames(
  access: Access,
  range: KeyRange & { readonly limit: number; readonly revision?: number },
): Promise<RangeResponse> {
  const request = { ...range, keysOnly: true, serializable: true };
  const options = { ...callOptions(), repeatable: true };
  return access.call(KVService.range, request, options);
}

/**
 * The rows of a folder, read as needed, one request at a time. etcd has no folders: their contents
 * are skipped.
 */
export class KeyFolder {
  readonly range: KeyRange;
  readonly prefixLength: number;
  readonly from: Uint8Array | undefined;
  /** What of it the user may read. */
  ranges: readonly KeyRange[];
  readonly rows: KeyRow[] = [];
  /** Whether all rows were read. */
  isWhole = false;
  isReading = false;
  problem = "";
  readonly #access: Access;
  #at: Uint8Array;
  #wanted = 0;
  #target: Uint8Array | undefined;

  /** @param from where the rows begin, in a folder with more than `ROWS_MAX` of them */
  constructor(access: Access, range: KeyRange, prefixLength: number, from?: Uint8Array) {
    this.from = from;
    this.#access = access;
    this.range = range;
    this.prefixLength = prefixLength;
    this.ranges = [range];
    this.#at = from ?? range.key;
  }

  /** Reads this many rows or, with a target, enough rows to include that key. */
  want(count: number, target?: Uint8Array): void {
    this.#wanted = Math.max(this.#wanted, Math.min(count, ROWS_MAX));
    this.#target = target ?? this.#target;
    if (!this.isReading && this.#isShort) void this.#read();
  }

  /** Requests only rows that were not read or requested yet. */
  stop(): void {
    this.#wanted = 0;
    this.#target = undefined;
  }

  /** Whether no more rows can be read. */
  get #isOver(): boolean {
    return this.isWhole || this.problem !== "" || this.rows.length >= ROWS_MAX;
  }

  /** Whether all rows up to a key were read, or no more can be. */
  reaches(key: Uint8Array): boolean {
    const last = this.rows.at(-1);
    return this.#isOver || (last !== undefined && compareBytes(last.key, key) >= 0);
  }

  get #isShort(): boolean {
    const isTargetAhead = this.#target !== undefined && !this.reaches(this.#target);
    return isTargetAhead || (!this.#isOver && this.rows.length < this.#wanted);
  }

  async #read(): Promise<void> {
    this.isReading = true;
    let limit = KEYS_MAX;
    try {
      while (this.#isShort) {
        const before = this.rows.length;
        const { rangeEnd } = this.range;
        const { kvs } = await readNames(this.#access, { key: this.#at, rangeEnd, limit });
        this.#take(kvs);
        this.isWhole = kvs.length < limit;
        const found = this.rows.length - before;
        const most = this.#wanted - this.rows.length > KEYS_MAX ? ALL_KEYS_MAX : KEYS_MAX;
        limit = found <= 2 ? JUMP_KEYS : most;
        this.#access.changed();
      }
    } catch (error) {
      const isDenied = error instanceof RpcError && error.code === GrpcCode.permissionDenied;
      this.problem =
        isDenied && this.range === ALL_KEYS ? await this.#startAtGrants() : failureText(error);
    }
    this.isReading = false;
    this.#access.changed();
  }

  /** Without permission for all keys, the user starts at the permitted ones. Returns a problem. */
  async #startAtGrants(): Promise<string> {
    try {
      this.ranges = await grantedRanges(this.#access);
      for (const { key, rangeEnd } of this.ranges) {
        const isOne = rangeEnd.length === 0;
        const facts = isOne ? { key, version: 0, modRevision: 0 } : undefined;
        this.rows.push({ label: escapeForTerminal(key), key, facts });
      }
      this.isWhole = true;
      return this.ranges.length === 0 ? "your roles have no permissions for keys" : "";
    } catch {
      return "permission denied: cannot read your roles";
    }
  }

  #take(keys: readonly KeyFacts[]): void {
    for (const facts of keys) {
      const { key } = facts;
      if (compareBytes(key, this.#at) < 0) continue;
      const cut = folderCut(key, this.prefixLength);
      const whole = cut === undefined ? key : key.slice(0, cut);
      const label = escapeForTerminal(whole.subarray(this.prefixLength));
      this.rows.push({ label, key: whole, facts: cut === undefined ? facts : undefined });
      this.#at = cut === undefined ? behind(key) : prefixEnd(whole);
    }
  }
}

/** The ranges that the user's roles may read, in key order. */
async function grantedRanges({ call, username }: Access): Promise<readonly KeyRange[]> {
  if (username === undefined) return [];
  const options = callOptions();
  const { roles } = await call(AuthService.userGet, { name: username }, options);
  const ranges: KeyRange[] = [];
  for (const role of roles) {
    const { perm } = await call(AuthService.roleGet, { role }, options);
    for (const { permType, key, rangeEnd } of perm) {
      if (permType !== Permission_Type.WRITE) ranges.push({ key, rangeEnd });
    }
  }
  return ranges.sort((one, other) => compareBytes(one.key, other.key));
}
