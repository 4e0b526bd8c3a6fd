// SPDX-License-Identifier: Apache-2.0

import { type Permission, Permission_Type } from "../api/gen/authpb.ts";
import { AuthService } from "../api/gen/etcdserverpb.ts";
import { equalBytes } from "../base/bytes.ts";
import { prefixEnd } from "../base/key-range.ts";
import { failureText } from "../client/failure-text.ts";
import { type Access, callOptions } from "./access.ts";
import { ListCursor } from "./list-cursor.ts";
import { BESIDE_COLUMNS, emptyRow, type Row, row, type Size, sideBySide } from "./row.ts";
import type { Hint, Screen } from "./screen.ts";
import { BACK, type Key, OPEN } from "./terminal/keys.ts";
import { escapeForTerminal, fitLeft } from "./text.ts";

interface Entry {
  readonly kind: "user" | "role";
  readonly name: string;
}

/**
 * Users, roles and their permissions. etcd writes each of these requests into its log, so they are
 * sent only when the screen or an entry is opened, never automatically.
 */
export class UsersScreen implements Screen {
  readonly name = "Users";
  readonly #access: Access;
  readonly #cursor = new ListCursor();
  #entries: readonly Entry[] = [];
  #state = "reading";
  #details: readonly Row[] | undefined;

  constructor(access: Access) {
    this.#access = access;
  }

  hints(): readonly Hint[] {
    return this.#details === undefined ? [["Enter", "permissions"]] : [["Esc", "back"]];
  }

  open(): void {
    if (this.#entries.length === 0) this.refresh();
  }

  refresh(): void {
    this.#details = undefined;
    void this.#read();
  }

  async #read(): Promise<void> {
    const { call } = this.#access;
    try {
      const status = await call(AuthService.authStatus, {}, callOptions());
      const { users } = await call(AuthService.userList, {}, callOptions());
      const { roles } = await call(AuthService.roleList, {}, callOptions());
      this.#state = status.enabled
        ? "authentication is enabled"
        : "authentication is disabled: everyone has full access";
      this.#entries = [
        ...users.map((name) => ({ kind: "user", name }) as const),
        ...roles.map((name) => ({ kind: "role", name }) as const),
      ];
    } catch (error) {
      this.#state = failureText(error);
    }
    this.#access.changed();
  }

  press(key: Key): void {
    const chosen = this.#entries[this.#cursor.at];
    if (BACK.includes(key)) this.#details = undefined;
    else if (this.#details !== undefined) return;
    else if (OPEN.includes(key)) {
      if (chosen !== undefined) void this.#open(chosen);
    } else this.#cursor.press(key, this.#entries.length);
  }

  async #open({ kind, name }: Entry): Promise<void> {
    const title = row(` ${kind.toUpperCase()} ${escapeForTerminal(name)}`, { bold: true });
    this.#details = [title, row(" loading")];
    try {
      const { call } = this.#access;
      const roles =
        kind === "role" ? [name] : (await call(AuthService.userGet, { name }, callOptions())).roles;
      const rows: Row[] = kind === "user" && roles.length === 0 ? [row(" no roles")] : [];
      for (const role of roles) {
        if (kind === "user")
          rows.push(emptyRow, row(` Role ${escapeForTerminal(role)}`, { bold: true }));
        if (role === "root") {
          rows.push(row(" full access"));
          continue;
        }
        const { perm } = await call(AuthService.roleGet, { role }, callOptions());
        if (perm.length === 0) rows.push(row(" no permissions"));
        else rows.push(...perm.map(permissionRow));
      }
      this.#details = [title, ...rows];
    } catch (error) {
      this.#details = [title, row(` ${failureText(error)}`)];
    }
    this.#access.changed();
  }

  rows(size: Size): Row[] {
    const details = this.#details?.slice(0, size.rows);
    const isWide = size.columns >= BESIDE_COLUMNS;
    if (details !== undefined && !isWide) return details;
    const list = [
      [{ text: " USERS AND ROLES  ", bold: true }, { text: this.#state }],
      row(`   ${fitLeft("KIND", 8)}NAME`, { bold: true }),
      ...this.#cursor.rows(this.#entries, size.rows - 2, ({ kind, name }) =>
        row(fitLeft(kind, 8) + escapeForTerminal(name)),
      ),
    ];
    return details === undefined ? list : sideBySide(list, details, Math.floor(size.columns / 2));
  }
}

const VERBS: Readonly<Record<number, string>> = {
  [Permission_Type.READ]: "read",
  [Permission_Type.WRITE]: "write",
  [Permission_Type.READWRITE]: "read, write",
};

function permissionRow({ permType, key, rangeEnd }: Permission): Row {
  const verb = ` ${fitLeft(VERBS[permType] ?? String(permType), 13)}`;
  const start = key.length === 1 && key[0] === 0 ? "the first key" : escapeForTerminal(key);
  if (rangeEnd.length === 0) return row(`${verb}key ${start}`);
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  if (isOpen) return row(`${verb}all keys from ${start}`);
  const isPrefix = equalBytes(prefixEnd(key), rangeEnd);
  const text = isPrefix
    ? `keys with prefix ${start}`
    : `keys from ${start} to ${escapeForTerminal(rangeEnd)} (exclusive)`;
  return row(verb + text);
}
