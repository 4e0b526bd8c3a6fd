// SPDX-License-Identifier: Apache-2.0
//
// Finds and reads the audit logs that `--audit-log` or a context names.

import { readdirSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, extname, join } from "node:path";
import type { Reporter } from "../../base/contracts/reporter.ts";
import { counted } from "../../base/counted.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { AuditFileError, linesOf } from "../../offline/audit/lines.ts";
import { AuditIndex, REQUESTS_MAX } from "../../recovery/changes/audit-index.ts";
import type { Call } from "../command.ts";

/** An event can have a request and its response, each of up to 3 MB. */
const LINE_LENGTH_MAX = 8 * 1024 * 1024;
const FILES_MAX = 10_000;
/** Requests this long before a period are read too, for clocks that are off. */
const MARGIN_MS = 3_600_000;
const IS_AUDIT_LINE = /"(requestReceivedTimestamp|op)": ?"/;

/**
 * Undefined if no log is named.
 * @param sinceMs earlier requests are not needed
 */
export async function auditIndex(
  call: Pick<Call, "values"> & { reporter: Pick<Reporter, "note"> },
  sinceMs = 0,
): Promise<AuditIndex | undefined> {
  const { values, reporter } = call;
  const saved = values.saved.get("audit-log");
  const paths = values.changed("audit-log") || !saved ? values.list("audit-log") : [saved];
  if (paths.length === 0) return undefined;
  const index = new AuditIndex(sinceMs - MARGIN_MS);
  const seen = new Set<string>();
  for (const path of paths) {
    const all = filesAt(path);
    const files = all.filter(({ id }) => seen.size < seen.add(id).size);
    let isLog = files.length < all.length;
    for (const { name, modifiedMs } of files) {
      const isOld = modifiedMs < sinceMs - MARGIN_MS;
      isLog = isOld || (await readInto(index, name, reporter.note.bind(reporter))) || isLog;
    }
    if (!isLog)
      throw new OperatingError(
        `${path} has no audit records; name the JSON file of kube-apiserver's --audit-log-path, or of etcdx's --audit-log`,
      );
  }
  return index;
}

/** Whether the file is an audit log, or is empty, as one is after a rotation. */
async function readInto(index: AuditIndex, path: string, note: (text: string) => void) {
  const file = index.beginFile();
  let [isLog, isEmpty] = [false, true];
  try {
    for await (const lines of linesOf(path, LINE_LENGTH_MAX, note)) {
      isLog ||= lines.some((line) => IS_AUDIT_LINE.test(line));
      isEmpty &&= lines.every((line) => line.trim() === "");
      for (const line of lines) file.add(line.trim());
      if (index.size > REQUESTS_MAX)
        throw new OperatingError(
          `the audit logs have more than ${counted(REQUESTS_MAX, "write")}; name a directory with only the files of that time`,
        );
    }
  } catch (error) {
    throw error instanceof AuditFileError ? new OperatingError(error.message) : error;
  }
  file.end();
  return isLog || isEmpty;
}

/** All files below a directory, or a file with its rotated files. */
function filesAt(path: string) {
  try {
    const stats = statSync(path);
    // A pipe has no real path, and no rotated files.
    if (!stats.isDirectory() && !stats.isFile())
      return [{ name: path, id: path, modifiedMs: Infinity }];
    const names = stats.isDirectory()
      ? readdirSync(path, { recursive: true, encoding: "utf8" }).map((name) => join(path, name))
      : readdirSync(dirname(path))
          .filter((name) => isRotationOf(basename(path), name))
          .map((name) => join(dirname(path), name));
    if (names.length > FILES_MAX) throw new Error(`it has more than ${FILES_MAX} files`);
    const present = new Set(names);
    return names.flatMap((name) => {
      const found = statSync(name, { throwIfNoEntry: false });
      // While a file is being compressed, both forms exist.
      const isCopy = name.endsWith(".gz") && present.has(name.slice(0, -".gz".length));
      return found?.isFile() && !isCopy
        ? [{ name, id: realpathSync(name), modifiedMs: found.mtimeMs }]
        : [];
    });
  } catch (error) {
    throw new OperatingError(`cannot read the audit log ${path}: ${systemErrorText(error)}`);
  }
}

/** logrotate and etcdx append to the name. kube-apiserver puts a time before its extension. */
function isRotationOf(log: string, name: string): boolean {
  const stem = basename(log, extname(log));
  return (
    name === log ||
    (name.startsWith(log) && /^[.-]\d/.test(name.slice(log.length))) ||
    (name.startsWith(stem) && /^-\d{4}-\d\d-\d\dT/.test(name.slice(stem.length)))
  );
}
