// SPDX-License-Identifier: Apache-2.0
//
// The thread that hashes passwords, one after another. On the threads that serve the disk they
// would delay the log.

import { hashPassword, isPassword } from "../../platform/bcrypt.ts";
import { serveParentThread } from "../../platform/worker-thread.ts";

const calls = { hashPassword, isPassword };
export type PasswordCalls = typeof calls;

serveParentThread(calls);
