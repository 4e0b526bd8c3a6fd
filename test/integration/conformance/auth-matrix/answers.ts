// SPDX-License-Identifier: Apache-2.0

import { WatchService } from "../../../../src/api/gen/etcdserverpb.ts";
import type { MethodDescriptor } from "../../../../src/api/message-codec.ts";
import { refusalOf } from "../subjects/refusal.ts";
import { calls, type MatrixCall } from "./calls.ts";
import { type AuthWorld, bytes, callers } from "./world.ts";

/** The answers by call and caller: "ok", "ended" without an answer, or code and text. */
export type Answers = Readonly<Record<string, Readonly<Record<string, string>>>>;

const watched = {
  "one key": { key: bytes("k") },
  "a range": { key: bytes("a"), rangeEnd: bytes("t") },
  "every key": { key: bytes(""), rangeEnd: bytes("\0") },
};

/** Makes every call as every caller. */
export async function askEverything(world: AuthWorld): Promise<Answers> {
  const answers: Record<string, Record<string, string>> = {};
  for (const call of calls) {
    answers[call.name] = changesOthers(call)
      ? await askInTurn(world, call)
      : await askAtOnce(world, call);
    if (/delete|lease/.test(call.name)) await world.restoreKeys();
  }
  for (const [name, createRequest] of Object.entries(watched)) {
    const heard: Record<string, string> = {};
    for (const caller of callers) {
      const stream = world.clientOf(caller).bidi(WatchService.watch, world.as(caller));
      const first = firstOf(stream);
      stream.write({ createRequest });
      const { canceled, cancelReason } = await first;
      heard[caller] = canceled ? cancelReason : "ok";
      stream.cancel();
    }
    answers[`watch ${name}`] = heard;
  }
  return answers;
}

/** Whether this call may change the answers to later callers. */
function changesOthers({ method }: MatrixCall): boolean {
  return /Disable|ChangePassword|Add$|Delete|Revoke/.test(method.path);
}

async function askInTurn(world: AuthWorld, call: MatrixCall): Promise<Record<string, string>> {
  const heard: Record<string, string> = {};
  for (const caller of callers) {
    heard[caller] = await ask(world, call, caller);
    if (heard[caller] === "ok") await restoreAfter(world, call);
  }
  return heard;
}

async function askAtOnce(world: AuthWorld, call: MatrixCall): Promise<Record<string, string>> {
  const asked = callers.map(async (caller) => [caller, await ask(world, call, caller)] as const);
  return Object.fromEntries(await Promise.all(asked));
}

async function restoreAfter(world: AuthWorld, { method, name }: MatrixCall): Promise<void> {
  if (/^delete|^revoke a lease/.test(name)) await world.restoreKeys();
  if (!/Disable|ChangePassword|Add$/.test(method.path)) return;
  await world.restoreUsers();
  if (!method.path.endsWith("Add")) await world.logIn();
}

async function ask(world: AuthWorld, call: MatrixCall, caller: string): Promise<string> {
  const client = world.clientOf(caller);
  const options = world.as(caller);
  const method = call.method as MethodDescriptor<object, unknown>;
  try {
    if (method.requestStream) {
      const stream = client.bidi(method, options);
      const first = firstOf(stream);
      stream.write(call.request);
      await first;
      stream.cancel();
    } else if (method.responseStream) {
      const stream = client.serverStream(method, call.request, options);
      const ended = new Promise<string>((resolve) => stream.once("end", () => resolve("ended")));
      const heard = await Promise.race([firstOf(stream), ended]);
      if (heard === "ended") return heard;
      stream.cancel();
    } else await client.unary(method, call.request, options);
    return "ok";
  } catch (error) {
    const { code, message } = refusalOf(error);
    return `${code} ${message}`;
  }
}

interface Answering<R> {
  once(event: "data", listener: (answer: R) => void): unknown;
  on(event: "error", listener: (error: Error) => void): unknown;
}

function firstOf<R>(stream: Answering<R>): Promise<R> {
  return new Promise((resolve, reject) => {
    stream.once("data", resolve);
    stream.on("error", reject);
  });
}
