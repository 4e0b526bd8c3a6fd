// SPDX-License-Identifier: Apache-2.0
// Fails if the server has a promise whose failure nobody hears; see test/lint/promises.ts.

import { checkPromises } from "../test/lint/promises.ts";
import { formatViolations, repositoryRoot } from "../test/lint/source-files.ts";

const violations = formatViolations(checkPromises(repositoryRoot));
for (const violation of violations) console.error(violation);
process.exit(violations.length === 0 ? 0 : 1);
