// SPDX-License-Identifier: Apache-2.0

import { runProgram } from "../run-program.ts";
import { isEtcdx, toolOf } from "../servers.ts";
import { STARTS } from "../starts.ts";
import { median } from "../statistics.ts";
import { startMember } from "./members.ts";
import type { Scenario } from "./scenario.ts";

const RUNS = 7;

export const ctlGet: Scenario = {
  name: "ctl-get",
  text: "One `get` as a process, with each server's own `etcdctl`. Node alone runs in turn with it.",
  seconds: 2,
  starts: STARTS,
  async round(context) {
    const { server } = await startMember(context);
    const get = [...toolOf(context.command, "ctl"), `--endpoints=${server.url}`, "get", "key"];
    const gets: number[] = [];
    const bare: number[] = [];
    for (let run = 0; run < (context.isSmoke ? 1 : RUNS); run++) {
      gets.push((await runProgram(get)).millis);
      if (isEtcdx(context.command)) bare.push((await runProgram([get[0] ?? "", "-e", "0"])).millis);
    }
    return [
      { row: "`etcdctl get`, ms", value: median(gets) },
      { row: "`node -e 0`, ms", value: median(bare) },
    ];
  },
};
