// SPDX-License-Identifier: Apache-2.0
//
// The fixed properties of a member: its identity, its paths, and the first log of its cluster. The
// server uses them to found members, the offline program to restore them.

export {
  branchPointPath,
  branchPointRecordName,
  decodeBranchPoint,
  isBranchPointRecord,
  type RecordedBranchPoint,
  readBranchPoint,
  writeBranchPoint,
} from "./branch-point.ts";
export { BEFORE_RESTORE, type DataPaths, dataPaths, recorderPaths } from "./data-paths.ts";
export {
  bootstrapCluster,
  decodeMetadata,
  encodeMetadata,
  type Founding,
  type Identity,
  INITIAL_TERM,
  type InitialMember,
} from "./identity.ts";
export { positionInLog } from "./log-position.ts";
export {
  type MemberFiles,
  markCorruption,
  markDiscarded,
  markDisputed,
  markDiverged,
  markForced,
  markLostEntries,
  markOutdated,
  markRejoining,
  markRunning,
  markTakenOver,
  markUnconfirmed,
  memberFilePath,
  readMemberFiles,
  recordRejoin,
  removeMemberFile,
  writeFingerprintFile,
  writeLastCorruption,
  writeRestored,
} from "./member-files.ts";
export { choiceText, OUTVOTED_TEXT, outvotedError } from "./outvoted.ts";
export { decodeRestoreOffer, encodeRestored } from "./restored-file.ts";
