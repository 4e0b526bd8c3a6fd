// SPDX-License-Identifier: Apache-2.0

import { type ExportResult, ExportResultCode } from "@opentelemetry/core";
import { expect, onTestFinished, test, vi } from "vitest";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { Client, RpcError } from "../../client/index.ts";
import { CollectorExporter } from "./collector-exporter.ts";

const { SUCCESS, FAILED } = ExportResultCode;

/** Exports one batch to a collector that responds with these statuses, and then accepts it. */
function exportWith(codes: readonly number[]) {
  vi.useFakeTimers({ now: 0 });
  const attemptsMs: number[] = [];
  const call = vi.spyOn(Client.prototype, "call").mockImplementation(async () => {
    const code = codes[attemptsMs.push(Date.now()) - 1];
    if (code !== undefined) throw new RpcError(code, "rejected");
  });
  const exporter = new CollectorExporter("127.0.0.1:1", silentLogger);
  onTestFinished(() => {
    call.mockRestore();
    vi.useRealTimers();
    return exporter.shutdown();
  });
  const result = new Promise<ExportResult>((resolve) => exporter.export([], resolve));
  return { exporter, attemptsMs, result, call };
}

test.each<[(keyof typeof GrpcCode)[], number[], ExportResultCode]>([
  [[], [0], SUCCESS],
  [["unavailable"], [0, 1000], SUCCESS],
  [["canceled"], [0, 1000], SUCCESS],
  [["deadlineExceeded"], [0, 1000], SUCCESS],
  [["aborted"], [0, 1000], SUCCESS],
  [["outOfRange"], [0, 1000], SUCCESS],
  [["dataLoss"], [0, 1000], SUCCESS],
  [["unavailable", "unavailable"], [0, 1000], FAILED],
  [["invalidArgument"], [0], FAILED],
  [["resourceExhausted"], [0], FAILED],
])("with the statuses %j, a batch is sent after %j ms", async (names, expectedMs, code) => {
  const { attemptsMs, result } = exportWith(names.map((name) => GrpcCode[name]));
  await vi.advanceTimersByTimeAsync(60_000);
  expect([attemptsMs, await result]).toEqual([expectedMs, { code }]);
});

test("a stop ends the delay before the second attempt, and shortens its deadline", async () => {
  const { exporter, attemptsMs, result, call } = exportWith([GrpcCode.unavailable]);
  await vi.advanceTimersByTimeAsync(400);
  exporter.stopping();
  expect([await result, attemptsMs]).toEqual([{ code: SUCCESS }, [0, 400]]);
  expect(call.mock.calls.map(([, , options]) => options?.deadlineMs)).toEqual([10_000, 1400]);
});
