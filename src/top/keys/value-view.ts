// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import type { ByteText } from "../../base/byte-text.ts";
import { kubernetesLines } from "../../cli/values/kubernetes-view.ts";
import { type Form, formsOf, storedLines } from "../../cli/values/value-lines.ts";
import { failureText } from "../../client/failure-text.ts";
import { type Access, callOptions } from "../access.ts";
import { ListCursor } from "../list-cursor.ts";
import { type Row, row, type Size } from "../row.ts";
import type { Hint } from "../screen.ts";
import type { Key } from "../terminal/keys.ts";
import { bytesText, countText, escapeForTerminal } from "../text.ts";
import { valueRows, valueText } from "./value-text.ts";
import { FOLDED, type Omittable, omittableOf, viewAfter, viewHints } from "./view-keys.ts";

/** One key with its value, which is read when the view is created. */
export class ValueView {
  readonly key: Uint8Array;
  readonly #access: Access;
  readonly #cursor = new ListCursor();
  #kv: KeyValue | undefined;
  #note = "reading";
  #view = FOLDED;
  #omittable: Omittable | undefined;
  #forms: readonly Form[] = [];
  #form = 0;
  #lines: { readonly width: number; readonly form: Form; readonly rows: Row[] } | undefined;
  #first = 0;

  constructor(access: Access, key: Uint8Array) {
    this.#access = access;
    this.key = key;
    void this.read();
  }

  async read(): Promise<void> {
    try {
      const options = { ...callOptions(), repeatable: true };
      const request = { key: this.key, serializable: true };
      const { kvs } = await this.#access.call(KVService.range, request, options);
      this.#kv = kvs[0];
      this.#note = "the key does not exist any more";
      this.#forms = this.#kv === undefined ? [] : formsOf(this.#kv.value);
      this.#omittable = omittableOf(this.key, this.#kv?.value);
      this.#lines = undefined;
    } catch (error) {
      this.#note = failureText(error);
    }
    this.#access.changed();
  }

  /** The value in the format that is shown; undefined while there is none. */
  get text(): ByteText | undefined {
    return this.#kv && valueText(this.#kv.value, this.#forms[this.#form] ?? "text");
  }

  hints(): readonly Hint[] {
    const copy: Hint = ["y", "copy"];
    const form: Hint[] = this.#forms.length > 1 ? [["v", "other format"], copy] : [copy];
    return [...viewHints(this.#view, this.#omittable), ...form];
  }

  press(key: Key): void {
    const view = viewAfter(this.#view, key);
    if (view !== undefined) {
      this.#view = view;
      this.#lines = undefined;
    } else if (key === "v") this.#form = (this.#form + 1) % Math.max(this.#forms.length, 1);
    else this.#cursor.press(key, this.#lines?.rows.length ?? 0);
  }

  rows({ columns, rows }: Size): Row[] {
    const kv = this.#kv;
    const title = row(` ${escapeForTerminal(this.key)}`, { bold: true });
    if (kv === undefined) return [title, row(` ${this.#note}`)];
    const form = this.#forms[this.#form] ?? "text";
    const lease = kv.lease === 0n ? "" : `, lease ${kv.lease.toString(16)}`;
    const facts =
      ` ${bytesText(kv.value.length)} as ${form}${this.#forms.length > 1 ? " (v: other)" : ""}, ` +
      `version ${countText(kv.version)}, revision ${countText(kv.modRevision)}${lease}`;
    const head = [title, row(facts, { dimColor: true })];
    if (this.#omittable?.isSecret && !this.#view.showsSecrets && form !== "Kubernetes")
      return [...head, row(" hidden, press x to show it")];
    const lines = this.#linesOf(kv.value, form, columns - 2);
    const height = Math.max(rows - head.length, 1);
    this.#cursor.window(lines.length, height);
    // Every key moves the text: the selected line is the first visible one.
    this.#first = Math.max(Math.min(this.#cursor.at, lines.length - height), 0);
    const inSight = lines.slice(this.#first, this.#first + height);
    return [...head, ...inSight.map((spans) => [{ text: " " }, ...spans])];
  }

  #linesOf(value: Uint8Array, form: Form, width: number): Row[] {
    if (this.#lines?.width !== width || this.#lines.form !== form) {
      const object =
        form === "Kubernetes" ? kubernetesLines(this.key, value, this.#view) : undefined;
      this.#lines = {
        width,
        form,
        rows: valueRows(object ?? storedLines(value, form), form, width),
      };
    }
    return this.#lines.rows;
  }
}
