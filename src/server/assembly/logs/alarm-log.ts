// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../../base/contracts/logger.ts";
import type { Alarm } from "../../../core/alarm/index.ts";
import { alarmTypeName } from "../../grpc/index.ts";

/** Logs alarms that are raised and disarmed. */
export function alarmLog(logger: Logger): (alarm: Alarm, isActive: boolean) => void {
  return ({ memberID, alarm }, isActive) => {
    const message = isActive ? "alarm raised" : "alarm disarmed";
    const fields = { alarm: alarmTypeName(alarm), from: memberID.toString(16) };
    logger.log("warn", "assembly/logs/alarm-log.ts", message, fields);
  };
}
