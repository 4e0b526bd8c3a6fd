// SPDX-License-Identifier: Apache-2.0

import type { Command, Program } from "../../cli/command.ts";
import { globalFlags } from "../../cli/flags/global-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { doctor } from "../doctor.ts";
import { top } from "../top.ts";
import { alarmDisarm } from "./alarm/disarm.ts";
import { alarm } from "./alarm/index.ts";
import { alarmList } from "./alarm/list.ts";
import { authDisable } from "./auth/disable.ts";
import { authEnable } from "./auth/enable.ts";
import { auth } from "./auth/index.ts";
import { authStatus } from "./auth/status.ts";
import { changes } from "./changes.ts";
import { checkDatascale } from "./check/datascale.ts";
import { check } from "./check/index.ts";
import { checkPerf } from "./check/perf.ts";
import { compaction } from "./compaction.ts";
import { completion } from "./completion.ts";
import { contextAdd } from "./context/add.ts";
import { context } from "./context/index.ts";
import { contextList } from "./context/list.ts";
import { contextRemove } from "./context/remove.ts";
import { contextShow } from "./context/show.ts";
import { contextUse } from "./context/use.ts";
import { defrag } from "./defrag.ts";
import { del } from "./del.ts";
import { diff } from "./diff.ts";
import { downgradeCancel } from "./downgrade/cancel.ts";
import { downgradeEnable } from "./downgrade/enable.ts";
import { downgrade } from "./downgrade/index.ts";
import { downgradeValidate } from "./downgrade/validate.ts";
import { du } from "./du.ts";
import { dump } from "./dump.ts";
import { edit } from "./edit.ts";
import { elect } from "./elect.ts";
import { endpointHashKv } from "./endpoint/hashkv.ts";
import { endpointHealth } from "./endpoint/health.ts";
import { endpoint } from "./endpoint/index.ts";
import { endpointStatus } from "./endpoint/status.ts";
import { get } from "./get.ts";
import { grep } from "./grep.ts";
import { help } from "./help.ts";
import { history } from "./history.ts";
import { leaseGrant } from "./lease/grant.ts";
import { lease } from "./lease/index.ts";
import { leaseKeepAlive } from "./lease/keep-alive.ts";
import { leaseList } from "./lease/list.ts";
import { leaseRevoke } from "./lease/revoke.ts";
import { leaseTimeToLive } from "./lease/timetolive.ts";
import { load } from "./load.ts";
import { lock } from "./lock.ts";
import { ls } from "./ls.ts";
import { makeMirror } from "./make-mirror.ts";
import { memberAdd } from "./member/add.ts";
import { member } from "./member/index.ts";
import { memberList } from "./member/list.ts";
import { memberPromote } from "./member/promote.ts";
import { memberRemove } from "./member/remove.ts";
import { memberReplace } from "./member/replace.ts";
import { memberUpdate } from "./member/update.ts";
import { moveLeader } from "./move-leader.ts";
import { options } from "./options.ts";
import { put } from "./put.ts";
import { roleAdd } from "./role/add.ts";
import { roleDelete } from "./role/delete.ts";
import { roleGet } from "./role/get.ts";
import { roleGrantPermission } from "./role/grant-permission.ts";
import { role } from "./role/index.ts";
import { roleList } from "./role/list.ts";
import { roleRevokePermission } from "./role/revoke-permission.ts";
import { snapshot } from "./snapshot/index.ts";
import { snapshotSave } from "./snapshot/save.ts";
import { tree } from "./tree.ts";
import { txn } from "./txn.ts";
import { undo } from "./undo.ts";
import { userAdd } from "./user/add.ts";
import { userDelete } from "./user/delete.ts";
import { userGet } from "./user/get.ts";
import { userGrantRole } from "./user/grant-role.ts";
import { user } from "./user/index.ts";
import { userList } from "./user/list.ts";
import { userPasswd } from "./user/passwd.ts";
import { userRevokeRole } from "./user/revoke-role.ts";
import { version } from "./version.ts";
import { watch } from "./watch.ts";

// Suggestions for a mistyped command are listed in this order.
const commands: readonly Command[] = [
  get,
  put,
  del,
  txn,
  ls,
  tree,
  du,
  grep,
  edit,
  dump,
  load,
  diff,
  history,
  changes,
  undo,
  compaction,
  alarm,
  alarmDisarm,
  alarmList,
  defrag,
  endpoint,
  endpointHealth,
  endpointStatus,
  endpointHashKv,
  moveLeader,
  watch,
  doctor,
  top,
  version,
  lease,
  leaseGrant,
  leaseRevoke,
  leaseTimeToLive,
  leaseList,
  leaseKeepAlive,
  member,
  memberAdd,
  memberRemove,
  memberUpdate,
  memberList,
  memberPromote,
  memberReplace,
  snapshot,
  snapshotSave,
  makeMirror,
  lock,
  elect,
  auth,
  authEnable,
  authDisable,
  authStatus,
  user,
  userAdd,
  userDelete,
  userGet,
  userList,
  userPasswd,
  userGrantRole,
  userRevokeRole,
  role,
  roleAdd,
  roleDelete,
  roleGet,
  roleList,
  roleGrantPermission,
  roleRevokePermission,
  check,
  checkPerf,
  checkDatascale,
  completion,
  context,
  contextAdd,
  contextList,
  contextShow,
  contextUse,
  contextRemove,
  downgrade,
  downgradeValidate,
  downgradeEnable,
  downgradeCancel,
  options,
  help,
];

/** The client program, `etcdctl`. */
export const ctlProgram: Program = {
  name: "etcdctl",
  summary: "A command-line client for etcd",
  groups: Object.values(CtlGroup),
  commands,
  globalFlags,
};
