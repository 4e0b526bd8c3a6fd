// SPDX-License-Identifier: Apache-2.0

import type { Member } from "../../api/gen/etcdserverpb.ts";
import { siBytes } from "../../base/si-bytes.ts";
import { type Columns, hashKvColumns, healthColumns } from "./columns.ts";
import { fittedTable, widthOf } from "./fitted-table.ts";
import type { EndpointStatus, Print, Printer } from "./printable.ts";

/**
 * Longer lists are printed as lines: a table has to be measured first, and long ones are not read
 * at once.
 */
const ROWS_MAX = 500;

/** Prints lists as tables that fit the terminal, and everything else with another printer. */
export function personPrinter(printer: Printer, columns: number, isTable = false): Printer {
  return {
    ...printer,
    memberList: fitted(({ members }) => memberColumns(members), printer.memberList, columns),
    endpointStatus: fitted(
      (list) => withoutLess(statusColumns(list), columns),
      printer.endpointStatus,
      columns,
    ),
    // In this format the answers are sentences, some of them on standard error.
    ...(isTable && { endpointHealth: fitted(healthColumns, printer.endpointHealth, columns) }),
    endpointHashKv: fitted(hashKvColumns, printer.endpointHashKv, columns),
  };
}

function fitted<T>(
  columnsOf: (answer: T) => Columns,
  otherwise: Print<T> | undefined,
  columns: number,
): Print<T> {
  return (answer) => {
    const list = columnsOf(answer);
    const isLong = list.rows.length > ROWS_MAX && otherwise !== undefined;
    return isLong ? otherwise(answer) : fittedTable(list, columns);
  };
}

/** The most important fields for an operator; `-w fields` has the rest. */
function statusColumns(list: readonly EndpointStatus[]): Columns {
  return {
    titles: [
      "endpoint",
      "ID",
      "version",
      "role",
      "term",
      "index",
      "db size",
      "in use",
      "quota",
      "errors",
    ],
    rows: list.map(({ endpoint, status }) => [
      endpoint,
      (status.header?.memberId ?? 0n).toString(16),
      status.version,
      roleOf(status),
      String(status.raftTerm),
      String(status.raftAppliedIndex),
      siBytes(status.dbSize),
      siBytes(status.dbSizeInUse),
      // Older members do not tell it.
      status.dbSizeQuota === 0 ? "" : siBytes(status.dbSizeQuota),
      status.errors.map(alarmText).join(", "),
    ]),
  };
}

/** Columns that a narrow terminal can do without, in this order. */
const LESS_IMPORTANT = ["term", "ID", "db size"];

function withoutLess({ titles, rows }: Columns, room: number): Columns {
  const gone = new Set<string>();
  const left = (): Columns => ({
    titles: titles.filter((title) => !gone.has(title)),
    rows: rows.map((row) => row.filter((_, at) => !gone.has(titles[at] ?? ""))),
  });
  for (const title of LESS_IMPORTANT) {
    if (widthOf(left()) <= room) break;
    gone.add(title);
  }
  return left();
}

const ALARM = /^memberID:(\d+) +alarm:(\w+) *$/;

/** An alarm with the ID in the form of all other IDs. */
function alarmText(text: string): string {
  const [, id, name] = ALARM.exec(text) ?? [];
  return id === undefined ? text : `${name} of ${BigInt(id).toString(16)}`;
}

function roleOf({ header, leader, isLearner }: EndpointStatus["status"]): string {
  if (isLearner) return "learner";
  return leader === header?.memberId ? "leader" : "follower";
}

function memberColumns(members: readonly Member[]): Columns {
  return {
    titles: ["ID", "name", "role", "peer URLs", "client URLs"],
    rows: members.map(({ ID, name, isLearner, peerURLs, clientURLs }) => [
      ID.toString(16),
      name,
      name === "" ? "not started yet" : isLearner ? "learner" : "voter",
      peerURLs.join(" "),
      clientURLs.join(" "),
    ]),
  };
}
