// SPDX-License-Identifier: Apache-2.0

/** Metadata of a `Snapshot` call that asks for an error instead of a state that no quorum has confirmed. etcd ignores it. */
export const CURRENT_SNAPSHOT = "etcdx-current-snapshot";
