// SPDX-License-Identifier: Apache-2.0

import type { RpcError } from "../../api/rpc-errors.ts";
import type { ApplyResult, Caller } from "../../core/apply/index.ts";
import type { ProposingCall } from "../grpc/index.ts";
import type { CallObserver, CancelReason, Trailers, UnaryCall } from "../h2/index.ts";
import { resultOf } from "./failure.ts";
import type { Outcome, Subject } from "./subject.ts";

export type RecordCall = (
  call: UnaryCall,
  subject: Subject,
  user: string,
  outcome: Outcome,
  error?: RpcError,
) => void;

/**
 * A call as its handler sees it, which is recorded once. An observer would not do: it hears nothing
 * after the client has left, while the write goes on.
 */
export class AuditedCall implements ProposingCall {
  readonly #call: UnaryCall;
  readonly #subject: Subject;
  #user: string;
  #record: RecordCall | undefined;

  constructor(call: UnaryCall, subject: Subject, user: string, record: RecordCall) {
    this.#call = call;
    this.#subject = subject;
    this.#user = user;
    this.#record = record;
  }

  get path(): string {
    return this.#call.path;
  }

  get metadata(): UnaryCall["metadata"] {
    return this.#call.metadata;
  }

  get peerAddress(): string {
    return this.#call.peerAddress;
  }

  get localAddress(): string | undefined {
    return this.#call.localAddress;
  }

  get certificateName(): string | undefined {
    return this.#call.certificateName;
  }

  get deadlineMs(): number | undefined {
    return this.#call.deadlineMs;
  }

  get ended(): boolean {
    return this.#call.ended;
  }

  get cannotWait(): boolean | undefined {
    return this.#call.cannotWait;
  }

  get hasClientLeft(): UnaryCall["hasClientLeft"] {
    return this.#call.hasClientLeft;
  }

  observe(observer: CallObserver): void {
    this.#call.observe(observer);
  }

  reserveResponseBytes(bytes: number, consequence?: string): boolean {
    return this.#call.reserveResponseBytes(bytes, consequence);
  }

  releaseResponseBytes(): void {
    this.#call.releaseResponseBytes();
  }

  onCancel(listener: (reason: CancelReason) => void): void {
    this.#call.onCancel(listener);
  }

  applied(applied: ApplyResult, error: RpcError | undefined, caller?: Caller): void {
    this.#user ||= caller?.username ?? "";
    // A login may still fail after its entry.
    if (applied.kind === "authenticated") return;
    this.#end({ result: error === undefined ? "ok" : resultOf(error), applied }, error);
  }

  respond(response: Uint8Array): void {
    if (this.#record !== undefined) this.#end({ result: "ok", response });
    this.#call.respond(response);
  }

  respondPages(pages: readonly Uint8Array[]): void {
    this.#end({ result: "ok" });
    this.#call.respondPages(pages);
  }

  fail(code: number, message: string, trailers?: Trailers): void {
    const error = { code, message };
    this.#end({ result: resultOf(error) }, error);
    this.#call.fail(code, message, trailers);
  }

  release(): void {
    if (this.#subject.kind === "write") this.#end({ result: "unknown" });
    this.#call.release();
  }

  #end(outcome: Outcome, error?: RpcError): void {
    const record = this.#record;
    this.#record = undefined;
    record?.(this.#call, this.#subject, this.#user, outcome, error);
  }
}
