// SPDX-License-Identifier: Apache-2.0

import { GrpcCode, type RpcError, rpcErrors } from "../../api/rpc-errors.ts";
import type { ApplyError } from "../../core/apply/index.ts";
import { KEY_BYTES_MAX } from "../../core/backend/index.ts";
import type { Refusal } from "../replica/index.ts";

/** Code and text of every domain error; a missing row does not compile. */
export const applyErrorStatus: Readonly<Record<ApplyError, RpcError>> = {
  keyNotFound: rpcErrors.keyNotFound,
  leaseNotFound: rpcErrors.leaseNotFound,
  leaseExists: rpcErrors.leaseExist,
  leaseTtlTooLarge: rpcErrors.leaseTTLTooLarge,
  noSpace: rpcErrors.noSpace,
  corrupt: rpcErrors.corrupt,
  compacted: rpcErrors.compacted,
  futureRevision: rpcErrors.futureRev,
  rootUserNotExist: rpcErrors.rootUserNotExist,
  rootRoleNotExist: rpcErrors.rootRoleNotExist,
  userAlreadyExist: rpcErrors.userAlreadyExist,
  userEmpty: rpcErrors.userEmpty,
  userNotFound: rpcErrors.userNotFound,
  roleAlreadyExist: rpcErrors.roleAlreadyExist,
  roleNotFound: rpcErrors.roleNotFound,
  roleEmpty: rpcErrors.roleEmpty,
  nameTooLong: {
    code: GrpcCode.invalidArgument,
    message: `etcdx: the name of a user or role must not exceed ${KEY_BYTES_MAX} bytes`,
  },
  authFailed: rpcErrors.authFailed,
  noPasswordUser: rpcErrors.noPasswordUser,
  permissionNotGiven: rpcErrors.permissionNotGiven,
  permissionDenied: rpcErrors.permissionDenied,
  roleNotGranted: rpcErrors.roleNotGranted,
  permissionNotGranted: rpcErrors.permissionNotGranted,
  authNotEnabled: rpcErrors.authNotEnabled,
  invalidAuthMgmt: rpcErrors.invalidAuthMgmt,
  authOldRevision: rpcErrors.authOldRevision,
};

/** Code and text for requests without a result. */
export const refusalStatus: Readonly<Record<Refusal, RpcError>> = {
  timeout: rpcErrors.timeout,
  connectionLost: rpcErrors.timeoutDueToConnectionLost,
  leaderFailed: rpcErrors.timeoutDueToLeaderFail,
  stopped: rpcErrors.stopped,
  dropped: rpcErrors.leaderChanged,
  tooManyRequests: rpcErrors.requestTooManyRequests,
  tooLarge: rpcErrors.requestTooLarge,
  observer: rpcErrors.notSupportedForLearner,
  // With this code, clients repeat a read at another member.
  unreadable: {
    code: GrpcCode.unavailable,
    message:
      "etcdx: this member cannot read the data: its store is corrupt, or its disk fails; " +
      "use another member, and see this member's log for the remedy",
  },
};
