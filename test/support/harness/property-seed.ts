// SPDX-License-Identifier: Apache-2.0
//
// Runs before each test file. Property tests get the same inputs in every run, so that only a change of
// the code can fail them. PROPERTY_SEED chooses others.

import * as fc from "fast-check";

fc.configureGlobal({ seed: Number(process.env["PROPERTY_SEED"] ?? 1) });
