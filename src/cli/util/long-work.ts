// SPDX-License-Identifier: Apache-2.0

import { StoppedError } from "../../member/conversion/work-thread.ts";
import type { BuildHooks } from "../../offline/build/build-in-worker.ts";
import { catchStopSignals, isHangupIgnored, type StopSignal } from "../../platform/signals.ts";
import type { Call } from "../command.ts";
import { ByteProgress } from "./byte-progress.ts";

export interface LongWork {
  /** Whether etcdutl has the command too: under that name, nothing more is shown. */
  readonly isOfEtcd: boolean;
  readonly note?: BuildHooks["note"];
}

/**
 * Runs long work with progress and support for interrupts: incomplete files are removed first, then
 * the process ends with the signal. Call `clear` before printing anything.
 */
export async function longWork<T>(
  { terminal, program }: Call,
  { isOfEtcd, note = () => {} }: LongWork,
  work: (hooks: BuildHooks, clear: () => void) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  let received: StopSignal | undefined;
  const signals = catchStopSignals(process);
  void signals.received.then((signal) => {
    received = signal;
    controller.abort();
  });
  // A closed terminal must not leave a decrypted store in the temporary directory.
  const hangUp = (): void => {
    received ??= "SIGTERM";
    controller.abort();
  };
  if (!isOfEtcd && !isHangupIgnored()) process.on("SIGHUP", hangUp);
  const progress = new ByteProgress(terminal);
  const isHidden = isOfEtcd && program.isExact === true;
  const report: BuildHooks["report"] = (...given) => {
    if (!isHidden) progress.update(...given);
  };
  try {
    const told: typeof note = (about) => {
      progress.finish();
      note(about);
    };
    const hooks = { report, note: told, signal: controller.signal };
    return await work(hooks, () => progress.finish());
  } catch (error) {
    if (!(error instanceof StoppedError) || received === undefined) throw error;
    progress.finish();
    signals.finish(received);
    // The signal is being delivered; nothing more may be printed.
    return await Promise.withResolvers<never>().promise;
  } finally {
    progress.finish();
    signals.release();
    process.off("SIGHUP", hangUp);
  }
}
