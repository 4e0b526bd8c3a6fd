// SPDX-License-Identifier: Apache-2.0

export { isAuthEnabled, version2Problem } from "./served-directory.ts";
export { isGoDataDirectory, takeOverGoDirectory } from "./take-over.ts";
