// SPDX-License-Identifier: Apache-2.0

/** Only the owner has access to data, keys and backups, as with etcd. */
export const FILE_MODE = 0o600;
export const DIRECTORY_MODE = 0o700;
