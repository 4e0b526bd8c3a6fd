// SPDX-License-Identifier: Apache-2.0

export { bundleText, readBundle, rejectOtherFile } from "./bundle.ts";
export { collectFacts } from "./collect.ts";
/** `etcdx doctor`: collects facts, and reports the diagnosis (ADR 61). */
export { diagnose, type Facts, type Status } from "./diagnosis/index.ts";
export { isBackupLocation, withProtection } from "./protection.ts";
export { reportData, reportText } from "./report.ts";
export { reportHtml } from "./report-html.ts";
