// SPDX-License-Identifier: Apache-2.0

import { Role, User } from "../../api/gen/authpb.ts";
import type { Init, MessageCodec } from "../../api/message-codec.ts";
import { AUTH_KEYS } from "../../api/storage-schema.ts";
import { type ByteText, decodeBytes, encodeText } from "../../base/byte-text.ts";
import { compareBytes, equalBytes } from "../../base/bytes.ts";
import { WireReader } from "../../base/wire-reader.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { type Backend, storeKey } from "../backend/index.ts";

/** The longest key of etcd's database. etcd exits when it applies a longer name. */
const NAME_BYTES_MAX = 32_768;

/** Users, roles and the auth settings as rows, byte for byte as in etcd. */
export class AuthRows {
  readonly users: NamedRows<User>;
  readonly roles: NamedRows<Role>;
  readonly #backend: Backend;

  constructor(backend: Backend) {
    this.#backend = backend;
    this.users = new NamedRows<User>(backend, "authUsers", User);
    this.roles = new NamedRows<Role>(backend, "authRoles", Role);
  }

  isEnabled(): boolean {
    return this.#backend.get("auth", AUTH_KEYS.enabled)?.[0] === 1;
  }

  setEnabled(isEnabled: boolean): void {
    this.#backend.put("auth", AUTH_KEYS.enabled, Uint8Array.of(isEnabled ? 1 : 0));
  }

  /** 0 if there is none yet. */
  revision(): number {
    const value = this.#backend.getCopy("auth", AUTH_KEYS.revision);
    if (value === undefined || value.length !== 8) return 0;
    return Number(new DataView(value.buffer, value.byteOffset).getBigUint64(0));
  }

  setRevision(revision: number): void {
    const value = new Uint8Array(8);
    new DataView(value.buffer).setBigUint64(0, BigInt(revision));
    this.#backend.put("auth", AUTH_KEYS.revision, value);
  }
}

/** Keeps the bytes of a user's roles whose names are not UTF-8. */
class RowWriter extends WireWriter {
  override string(value: ByteText): void {
    this.bytes(encodeText(value));
  }
}

/** The rows of a table whose keys are names. */
export class NamedRows<T extends { readonly name: Uint8Array }> {
  readonly #backend: Backend;
  readonly #table: "authUsers" | "authRoles";
  readonly #codec: MessageCodec<T>;

  constructor(backend: Backend, table: "authUsers" | "authRoles", codec: MessageCodec<T>) {
    this.#backend = backend;
    this.#table = table;
    this.#codec = codec;
  }

  get(name: ByteText): T | undefined {
    const bytes = encodeText(name);
    if (!isStorable(bytes)) return undefined;
    const value = this.#backend.getCopy(this.#table, storeKey(this.#table, bytes));
    const row = value && this.#codec.read(WireReader.lenient(value));
    return row && equalBytes(row.name, bytes) ? row : undefined;
  }

  put(row: T): void {
    const writer = new RowWriter();
    this.#codec.write(row as Init<T>, writer);
    this.#backend.put(this.#table, storeKey(this.#table, row.name), writer.view());
  }

  delete(name: ByteText): void {
    this.#backend.delete(this.#table, storeKey(this.#table, encodeText(name)));
  }

  /** In byte order of their names. */
  all(): T[] {
    const rows: T[] = [];
    this.#backend.forEach(this.#table, (_key, value) =>
      rows.push(this.#codec.read(WireReader.lenient(value))),
    );
    return rows.sort((one, other) => compareBytes(one.name, other.name));
  }

  /** In byte order. */
  names(): ByteText[] {
    return this.all().map(({ name }) => decodeBytes(name));
  }
}

/** Whether etcd's database can have a row with this name. */
export function isStorable(name: Uint8Array): boolean {
  return name.length > 0 && name.length <= NAME_BYTES_MAX;
}
