// SPDX-License-Identifier: Apache-2.0
// Generated from proto/ by scripts/gen-api.ts; do not edit.

/** Number, name, scalar or full name of a type, whether it is repeated, and its oneof. */
export type FieldRow = readonly [number, string, string, boolean, string];

export const messageFields: Readonly<Record<string, readonly FieldRow[]>> = {
  "etcdserverpb.RangeRequest": [
    [1,"key","bytes",false,""],
    [2,"range_end","bytes",false,""],
    [3,"limit","int64",false,""],
    [4,"revision","int64",false,""],
    [5,"sort_order","etcdserverpb.RangeRequest.SortOrder",false,""],
    [6,"sort_target","etcdserverpb.RangeRequest.SortTarget",false,""],
    [7,"serializable","bool",false,""],
    [8,"keys_only","bool",false,""],
    [9,"count_only","bool",false,""],
    [10,"min_mod_revision","int64",false,""],
    [11,"max_mod_revision","int64",false,""],
    [12,"min_create_revision","int64",false,""],
    [13,"max_create_revision","int64",false,""],
  ],
  "etcdserverpb.RangeResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"kvs","mvccpb.KeyValue",true,""],
    [3,"more","bool",false,""],
    [4,"count","int64",false,""],
  ],
  "etcdserverpb.ResponseHeader": [
    [1,"cluster_id","uint64",false,""],
    [2,"member_id","uint64",false,""],
    [3,"revision","int64",false,""],
    [4,"raft_term","uint64",false,""],
  ],
  "mvccpb.KeyValue": [
    [1,"key","bytes",false,""],
    [2,"create_revision","int64",false,""],
    [3,"mod_revision","int64",false,""],
    [4,"version","int64",false,""],
    [5,"value","bytes",false,""],
    [6,"lease","int64",false,""],
  ],
  "etcdserverpb.RangeStreamResponse": [
    [1,"range_response","etcdserverpb.RangeResponse",false,""],
  ],
  "etcdserverpb.PutRequest": [
    [1,"key","bytes",false,""],
    [2,"value","bytes",false,""],
    [3,"lease","int64",false,""],
    [4,"prev_kv","bool",false,""],
    [5,"ignore_value","bool",false,""],
    [6,"ignore_lease","bool",false,""],
  ],
  "etcdserverpb.PutResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"prev_kv","mvccpb.KeyValue",false,""],
  ],
  "etcdserverpb.DeleteRangeRequest": [
    [1,"key","bytes",false,""],
    [2,"range_end","bytes",false,""],
    [3,"prev_kv","bool",false,""],
  ],
  "etcdserverpb.DeleteRangeResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"deleted","int64",false,""],
    [3,"prev_kvs","mvccpb.KeyValue",true,""],
  ],
  "etcdserverpb.TxnRequest": [
    [1,"compare","etcdserverpb.Compare",true,""],
    [2,"success","etcdserverpb.RequestOp",true,""],
    [3,"failure","etcdserverpb.RequestOp",true,""],
  ],
  "etcdserverpb.Compare": [
    [1,"result","etcdserverpb.Compare.CompareResult",false,""],
    [2,"target","etcdserverpb.Compare.CompareTarget",false,""],
    [3,"key","bytes",false,""],
    [4,"version","int64",false,"etcdserverpb.Compare.target_union"],
    [5,"create_revision","int64",false,"etcdserverpb.Compare.target_union"],
    [6,"mod_revision","int64",false,"etcdserverpb.Compare.target_union"],
    [7,"value","bytes",false,"etcdserverpb.Compare.target_union"],
    [8,"lease","int64",false,"etcdserverpb.Compare.target_union"],
    [64,"range_end","bytes",false,""],
  ],
  "etcdserverpb.RequestOp": [
    [1,"request_range","etcdserverpb.RangeRequest",false,"etcdserverpb.RequestOp.request"],
    [2,"request_put","etcdserverpb.PutRequest",false,"etcdserverpb.RequestOp.request"],
    [3,"request_delete_range","etcdserverpb.DeleteRangeRequest",false,"etcdserverpb.RequestOp.request"],
    [4,"request_txn","etcdserverpb.TxnRequest",false,"etcdserverpb.RequestOp.request"],
  ],
  "etcdserverpb.TxnResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"succeeded","bool",false,""],
    [3,"responses","etcdserverpb.ResponseOp",true,""],
  ],
  "etcdserverpb.ResponseOp": [
    [1,"response_range","etcdserverpb.RangeResponse",false,"etcdserverpb.ResponseOp.response"],
    [2,"response_put","etcdserverpb.PutResponse",false,"etcdserverpb.ResponseOp.response"],
    [3,"response_delete_range","etcdserverpb.DeleteRangeResponse",false,"etcdserverpb.ResponseOp.response"],
    [4,"response_txn","etcdserverpb.TxnResponse",false,"etcdserverpb.ResponseOp.response"],
  ],
  "etcdserverpb.CompactionRequest": [
    [1,"revision","int64",false,""],
    [2,"physical","bool",false,""],
  ],
  "etcdserverpb.CompactionResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.WatchRequest": [
    [1,"create_request","etcdserverpb.WatchCreateRequest",false,"etcdserverpb.WatchRequest.request_union"],
    [2,"cancel_request","etcdserverpb.WatchCancelRequest",false,"etcdserverpb.WatchRequest.request_union"],
    [3,"progress_request","etcdserverpb.WatchProgressRequest",false,"etcdserverpb.WatchRequest.request_union"],
  ],
  "etcdserverpb.WatchCreateRequest": [
    [1,"key","bytes",false,""],
    [2,"range_end","bytes",false,""],
    [3,"start_revision","int64",false,""],
    [4,"progress_notify","bool",false,""],
    [5,"filters","etcdserverpb.WatchCreateRequest.FilterType",true,""],
    [6,"prev_kv","bool",false,""],
    [7,"watch_id","int64",false,""],
    [8,"fragment","bool",false,""],
  ],
  "etcdserverpb.WatchCancelRequest": [
    [1,"watch_id","int64",false,""],
  ],
  "etcdserverpb.WatchProgressRequest": [],
  "etcdserverpb.WatchResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"watch_id","int64",false,""],
    [3,"created","bool",false,""],
    [4,"canceled","bool",false,""],
    [5,"compact_revision","int64",false,""],
    [6,"cancel_reason","string",false,""],
    [7,"fragment","bool",false,""],
    [11,"events","mvccpb.Event",true,""],
  ],
  "mvccpb.Event": [
    [1,"type","mvccpb.Event.EventType",false,""],
    [2,"kv","mvccpb.KeyValue",false,""],
    [3,"prev_kv","mvccpb.KeyValue",false,""],
  ],
  "etcdserverpb.LeaseGrantRequest": [
    [1,"TTL","int64",false,""],
    [2,"ID","int64",false,""],
  ],
  "etcdserverpb.LeaseGrantResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"ID","int64",false,""],
    [3,"TTL","int64",false,""],
    [4,"error","string",false,""],
  ],
  "etcdserverpb.LeaseRevokeRequest": [
    [1,"ID","int64",false,""],
  ],
  "etcdserverpb.LeaseRevokeResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.LeaseKeepAliveRequest": [
    [1,"ID","int64",false,""],
  ],
  "etcdserverpb.LeaseKeepAliveResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"ID","int64",false,""],
    [3,"TTL","int64",false,""],
  ],
  "etcdserverpb.LeaseTimeToLiveRequest": [
    [1,"ID","int64",false,""],
    [2,"keys","bool",false,""],
  ],
  "etcdserverpb.LeaseTimeToLiveResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"ID","int64",false,""],
    [3,"TTL","int64",false,""],
    [4,"grantedTTL","int64",false,""],
    [5,"keys","bytes",true,""],
  ],
  "etcdserverpb.LeaseLeasesRequest": [],
  "etcdserverpb.LeaseLeasesResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"leases","etcdserverpb.LeaseStatus",true,""],
  ],
  "etcdserverpb.LeaseStatus": [
    [1,"ID","int64",false,""],
  ],
  "etcdserverpb.MemberAddRequest": [
    [1,"peerURLs","string",true,""],
    [2,"isLearner","bool",false,""],
  ],
  "etcdserverpb.MemberAddResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"member","etcdserverpb.Member",false,""],
    [3,"members","etcdserverpb.Member",true,""],
  ],
  "etcdserverpb.Member": [
    [1,"ID","uint64",false,""],
    [2,"name","string",false,""],
    [3,"peerURLs","string",true,""],
    [4,"clientURLs","string",true,""],
    [5,"isLearner","bool",false,""],
  ],
  "etcdserverpb.MemberRemoveRequest": [
    [1,"ID","uint64",false,""],
  ],
  "etcdserverpb.MemberRemoveResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"members","etcdserverpb.Member",true,""],
  ],
  "etcdserverpb.MemberUpdateRequest": [
    [1,"ID","uint64",false,""],
    [2,"peerURLs","string",true,""],
  ],
  "etcdserverpb.MemberUpdateResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"members","etcdserverpb.Member",true,""],
  ],
  "etcdserverpb.MemberListRequest": [
    [1,"linearizable","bool",false,""],
  ],
  "etcdserverpb.MemberListResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"members","etcdserverpb.Member",true,""],
  ],
  "etcdserverpb.MemberPromoteRequest": [
    [1,"ID","uint64",false,""],
  ],
  "etcdserverpb.MemberPromoteResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"members","etcdserverpb.Member",true,""],
  ],
  "etcdserverpb.AlarmRequest": [
    [1,"action","etcdserverpb.AlarmRequest.AlarmAction",false,""],
    [2,"memberID","uint64",false,""],
    [3,"alarm","etcdserverpb.AlarmType",false,""],
  ],
  "etcdserverpb.AlarmResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"alarms","etcdserverpb.AlarmMember",true,""],
  ],
  "etcdserverpb.AlarmMember": [
    [1,"memberID","uint64",false,""],
    [2,"alarm","etcdserverpb.AlarmType",false,""],
  ],
  "etcdserverpb.StatusRequest": [],
  "etcdserverpb.StatusResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"version","string",false,""],
    [3,"dbSize","int64",false,""],
    [4,"leader","uint64",false,""],
    [5,"raftIndex","uint64",false,""],
    [6,"raftTerm","uint64",false,""],
    [7,"raftAppliedIndex","uint64",false,""],
    [8,"errors","string",true,""],
    [9,"dbSizeInUse","int64",false,""],
    [10,"isLearner","bool",false,""],
    [11,"storageVersion","string",false,""],
    [12,"dbSizeQuota","int64",false,""],
    [13,"downgradeInfo","etcdserverpb.DowngradeInfo",false,""],
  ],
  "etcdserverpb.DowngradeInfo": [
    [1,"enabled","bool",false,""],
    [2,"targetVersion","string",false,""],
  ],
  "etcdserverpb.DefragmentRequest": [],
  "etcdserverpb.DefragmentResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.HashRequest": [],
  "etcdserverpb.HashResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"hash","uint32",false,""],
  ],
  "etcdserverpb.HashKVRequest": [
    [1,"revision","int64",false,""],
  ],
  "etcdserverpb.HashKVResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"hash","uint32",false,""],
    [3,"compact_revision","int64",false,""],
    [4,"hash_revision","int64",false,""],
  ],
  "etcdserverpb.SnapshotRequest": [],
  "etcdserverpb.SnapshotResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"remaining_bytes","uint64",false,""],
    [3,"blob","bytes",false,""],
    [4,"version","string",false,""],
  ],
  "etcdserverpb.MoveLeaderRequest": [
    [1,"targetID","uint64",false,""],
  ],
  "etcdserverpb.MoveLeaderResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.DowngradeRequest": [
    [1,"action","etcdserverpb.DowngradeRequest.DowngradeAction",false,""],
    [2,"version","string",false,""],
  ],
  "etcdserverpb.DowngradeResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"version","string",false,""],
  ],
  "etcdserverpb.AuthEnableRequest": [],
  "etcdserverpb.AuthEnableResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.AuthDisableRequest": [],
  "etcdserverpb.AuthDisableResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.AuthStatusRequest": [],
  "etcdserverpb.AuthStatusResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"enabled","bool",false,""],
    [3,"authRevision","uint64",false,""],
  ],
  "etcdserverpb.AuthenticateRequest": [
    [1,"name","string",false,""],
    [2,"password","string",false,""],
  ],
  "etcdserverpb.AuthenticateResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"token","string",false,""],
  ],
  "etcdserverpb.AuthUserAddRequest": [
    [1,"name","string",false,""],
    [2,"password","string",false,""],
    [3,"options","authpb.UserAddOptions",false,""],
    [4,"hashedPassword","string",false,""],
  ],
  "authpb.UserAddOptions": [
    [1,"no_password","bool",false,""],
  ],
  "etcdserverpb.AuthUserAddResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.AuthUserGetRequest": [
    [1,"name","string",false,""],
  ],
  "etcdserverpb.AuthUserGetResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"roles","string",true,""],
  ],
  "etcdserverpb.AuthUserListRequest": [],
  "etcdserverpb.AuthUserListResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"users","string",true,""],
  ],
  "etcdserverpb.AuthUserDeleteRequest": [
    [1,"name","string",false,""],
  ],
  "etcdserverpb.AuthUserDeleteResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.AuthUserChangePasswordRequest": [
    [1,"name","string",false,""],
    [2,"password","string",false,""],
    [3,"hashedPassword","string",false,""],
  ],
  "etcdserverpb.AuthUserChangePasswordResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.AuthUserGrantRoleRequest": [
    [1,"user","string",false,""],
    [2,"role","string",false,""],
  ],
  "etcdserverpb.AuthUserGrantRoleResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.AuthUserRevokeRoleRequest": [
    [1,"name","string",false,""],
    [2,"role","string",false,""],
  ],
  "etcdserverpb.AuthUserRevokeRoleResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.AuthRoleAddRequest": [
    [1,"name","string",false,""],
  ],
  "etcdserverpb.AuthRoleAddResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.AuthRoleGetRequest": [
    [1,"role","string",false,""],
  ],
  "etcdserverpb.AuthRoleGetResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"perm","authpb.Permission",true,""],
  ],
  "authpb.Permission": [
    [1,"permType","authpb.Permission.Type",false,""],
    [2,"key","bytes",false,""],
    [3,"range_end","bytes",false,""],
  ],
  "etcdserverpb.AuthRoleListRequest": [],
  "etcdserverpb.AuthRoleListResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"roles","string",true,""],
  ],
  "etcdserverpb.AuthRoleDeleteRequest": [
    [1,"role","string",false,""],
  ],
  "etcdserverpb.AuthRoleDeleteResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.AuthRoleGrantPermissionRequest": [
    [1,"name","string",false,""],
    [2,"perm","authpb.Permission",false,""],
  ],
  "etcdserverpb.AuthRoleGrantPermissionResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdserverpb.AuthRoleRevokePermissionRequest": [
    [1,"role","string",false,""],
    [2,"key","bytes",false,""],
    [3,"range_end","bytes",false,""],
  ],
  "etcdserverpb.AuthRoleRevokePermissionResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "etcdx.LoadRequest": [],
  "etcdx.LoadResponse": [
    [1,"period_ms","int64",false,""],
    [2,"total","etcdx.Load",false,""],
    [3,"folders","etcdx.Load",true,""],
    [4,"clients","etcdx.Load",true,""],
    [5,"slow_requests","etcdx.SlowRequest",true,""],
  ],
  "etcdx.Load": [
    [1,"name","bytes",false,""],
    [2,"reads","int64",false,""],
    [3,"writes","int64",false,""],
    [4,"bytes","int64",false,""],
    [5,"cost","int64",false,""],
    [6,"over_limit","int64",false,""],
  ],
  "etcdx.SlowRequest": [
    [1,"began_ms","int64",false,""],
    [2,"took_ms","int64",false,""],
    [3,"method","string",false,""],
    [4,"request","string",false,""],
    [5,"client","string",false,""],
    [6,"stages","string",false,""],
    [7,"cause","string",false,""],
  ],
  "etcdx.TimesRequest": [
    [1,"revisions","int64",true,""],
    [2,"times_ms","int64",true,""],
  ],
  "etcdx.TimesResponse": [
    [1,"times_ms","int64",true,""],
    [2,"revisions","int64",true,""],
    [3,"since_ms","int64",false,""],
    [4,"latest_revisions","int64",true,""],
  ],
  "v3electionpb.CampaignRequest": [
    [1,"name","bytes",false,""],
    [2,"lease","int64",false,""],
    [3,"value","bytes",false,""],
  ],
  "v3electionpb.CampaignResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"leader","v3electionpb.LeaderKey",false,""],
  ],
  "v3electionpb.LeaderKey": [
    [1,"name","bytes",false,""],
    [2,"key","bytes",false,""],
    [3,"rev","int64",false,""],
    [4,"lease","int64",false,""],
  ],
  "v3electionpb.ProclaimRequest": [
    [1,"leader","v3electionpb.LeaderKey",false,""],
    [2,"value","bytes",false,""],
  ],
  "v3electionpb.ProclaimResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "v3electionpb.LeaderRequest": [
    [1,"name","bytes",false,""],
  ],
  "v3electionpb.LeaderResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"kv","mvccpb.KeyValue",false,""],
  ],
  "v3electionpb.ResignRequest": [
    [1,"leader","v3electionpb.LeaderKey",false,""],
  ],
  "v3electionpb.ResignResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
  "v3lockpb.LockRequest": [
    [1,"name","bytes",false,""],
    [2,"lease","int64",false,""],
  ],
  "v3lockpb.LockResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
    [2,"key","bytes",false,""],
  ],
  "v3lockpb.UnlockRequest": [
    [1,"key","bytes",false,""],
  ],
  "v3lockpb.UnlockResponse": [
    [1,"header","etcdserverpb.ResponseHeader",false,""],
  ],
};

export const enumValues: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  "etcdserverpb.RangeRequest.SortOrder": {"NONE":0,"ASCEND":1,"DESCEND":2},
  "etcdserverpb.RangeRequest.SortTarget": {"KEY":0,"VERSION":1,"CREATE":2,"MOD":3,"VALUE":4},
  "etcdserverpb.Compare.CompareResult": {"EQUAL":0,"GREATER":1,"LESS":2,"NOT_EQUAL":3},
  "etcdserverpb.Compare.CompareTarget": {"VERSION":0,"CREATE":1,"MOD":2,"VALUE":3,"LEASE":4},
  "etcdserverpb.WatchCreateRequest.FilterType": {"NOPUT":0,"NODELETE":1},
  "mvccpb.Event.EventType": {"PUT":0,"DELETE":1},
  "etcdserverpb.AlarmRequest.AlarmAction": {"GET":0,"ACTIVATE":1,"DEACTIVATE":2},
  "etcdserverpb.AlarmType": {"NONE":0,"NOSPACE":1,"CORRUPT":2},
  "etcdserverpb.DowngradeRequest.DowngradeAction": {"VALIDATE":0,"ENABLE":1,"CANCEL":2},
  "authpb.Permission.Type": {"READ":0,"WRITE":1,"READWRITE":2},
};
