// SPDX-License-Identifier: Apache-2.0

import { asError } from "../base/error-text.ts";
import { errorCode } from "../base/system-error.ts";

export type CallMessage =
  | { readonly kind: "call"; readonly id: number; readonly name: string; readonly args: unknown[] }
  | { readonly kind: "result"; readonly id: number; readonly value: unknown }
  /** A cloned error loses its `code` and `details`. */
  | { readonly kind: "error"; readonly id: number; readonly error: Error; readonly fields: object };

export type ArgumentsOf<F> = F extends (...args: infer Args) => unknown ? Args : never;
export type ResultOf<F> = F extends (...args: never[]) => infer Result ? Awaited<Result> : never;

const NO_RESPONSE = 0;
const transfers = new WeakMap<object, ArrayBuffer>();

/** Marks an argument or a result whose `buffer` moves to the other thread without a copy. */
export function transferring<T extends object>(value: T, buffer: ArrayBuffer): T {
  transfers.set(value, buffer);
  return value;
}

/**
 * One end of a connection between two threads or processes: calls the functions of the other end,
 * and serves its calls with `handlers`. Calls start in the order in which they were made.
 */
export class CallChannel<Remote> {
  readonly #send: (message: CallMessage, transfer: ArrayBuffer[]) => void;
  readonly #handlers: object;
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
  #lastId = 0;
  #failure: Error | undefined;

  constructor(send: (message: CallMessage, transfer: ArrayBuffer[]) => void, handlers: object) {
    this.#send = send;
    this.#handlers = handlers;
  }

  get isIdle(): boolean {
    return this.#waiting.size === 0;
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Rejects with the error that the function throws, or with the one given to `fail`. */
  async call<Name extends keyof Remote & string>(
    name: Name,
    ...args: ArgumentsOf<Remote[Name]>
  ): Promise<ResultOf<Remote[Name]>> {
    if (this.#failure !== undefined) throw this.#failure;
    const id = ++this.#lastId;
    this.#post({ kind: "call", id, name, args }, args);
    const waiting = Promise.withResolvers<unknown>();
    this.#waiting.set(id, waiting);
    return (await waiting.promise) as ResultOf<Remote[Name]>;
  }

  /** A call without a response. If the function throws, its end of the channel fails. */
  notify<Name extends keyof Remote & string>(name: Name, ...args: ArgumentsOf<Remote[Name]>): void {
    this.#post({ kind: "call", id: NO_RESPONSE, name, args }, args);
  }

  receive(message: CallMessage): void {
    if (this.#failure !== undefined) return;
    const { id } = message;
    if (message.kind === "call") {
      this.#serve(id, message.name, message.args).catch((error: unknown) => this.fail(error));
      return;
    }
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    if (message.kind === "result") return waiting?.resolve(message.value);
    waiting?.reject(Object.assign(message.error, message.fields));
  }

  /** The other end is gone: waiting and later calls reject with the first such error. */
  fail(error: unknown): void {
    this.#failure ??= asError(error);
    for (const { reject } of this.#waiting.values()) reject(this.#failure);
    this.#waiting.clear();
  }

  async #serve(id: number, name: string, args: unknown[]): Promise<void> {
    try {
      const handler = Reflect.get(this.#handlers, name);
      const value: unknown = await Reflect.apply(handler, this.#handlers, args);
      if (id !== NO_RESPONSE) this.#post({ kind: "result", id, value }, [value]);
    } catch (error) {
      if (id === NO_RESPONSE) throw error;
      this.#post({ kind: "error", id, error: asError(error), fields: fieldsOf(error) }, []);
    }
  }

  #post(message: CallMessage, values: readonly unknown[]): void {
    if (this.#failure !== undefined) return;
    const buffers = values.flatMap((value) => transfers.get(value as object) ?? []);
    this.#send(message, buffers);
  }
}

function fieldsOf(error: unknown): object {
  const code = errorCode(error);
  return code === undefined ? {} : { code, details: Reflect.get(error as object, "details") };
}
