// SPDX-License-Identifier: Apache-2.0
//
// Numbers of LMDB's file format as the `lmdb` package writes it, in the byte order of the machine.
//
// A page begins with its number (8 bytes), the transaction that wrote it (8), padding (2), its kind
// (2) and, for a tree's page, the ends of the node list and of the free space (2 each, as offsets
// from the end of this header). Then come the nodes' offsets, counted the same way; the nodes fill
// the page from its end. A node has 8 bytes of sizes and flags, a key and, in a leaf, the value or
// the overflow pages that hold it. A run of overflow pages has one header with their number.
//
// Pages 0 and 1 are meta pages with the roots of the newest state. Once that state is on disk, the
// package copies the meta to the middle of page 0.

/** The file's name in a store's directory. */
export const DATA_FILE = "data.mdb";
/** Our own file next to it, see pages/checksum-file.ts. */
export const CHECKSUM_FILE = "checksums";

export const PAGE_BYTES = 4096;

export const LMDB_MAGIC = 0xbeefc0de;
export const LMDB_VERSION = 2;

/** The header of each page or run of pages. */
export const LMDB_HEADER_BYTES = 24;
/** Offsets in it: the transaction, the kind, the two ends or the number of pages in the run. */
export const PAGE_TRANSACTION = 8;
export const PAGE_KIND = 18;
export const PAGE_LOWER = 20;
export const PAGE_UPPER = 22;
export const PAGE_RUN = 20;
export const KIND_BRANCH = 0x01;
export const KIND_LEAF = 0x02;
export const KIND_OVERFLOW = 0x04;
export const KIND_META = 0x08;
/** Page kinds that occur in a tree, without flags that are only set in memory. */
export const KIND_MASK = 0xff;

/**
 * Before a node's key: size of the value, or number of the child page (6 bytes); flags; key length.
 */
export const NODE_HEADER_BYTES = 8;
export const NODE_FLAGS = 4;
export const NODE_KEY_SIZE = 6;
/** The value is on overflow pages: first page, transaction and number of pages, 8 bytes each. */
export const NODE_OVERFLOW = 0x01;
export const NODE_OVERFLOW_BYTES = 24;
export const NODE_OVERFLOW_PAGES = 16;
/** The value describes a table. */
export const NODE_IS_TABLE = 0x02;

/** A table: 4 bytes, flags (2), depth (2), then 8 bytes each: pages by kind, rows, root. */
export const LMDB_TABLE_BYTES = 48;
export const TABLE_DEPTH = 6;
export const TABLE_BRANCHES = 8;
export const TABLE_LEAVES = 16;
export const TABLE_OVERFLOWS = 24;
export const TABLE_ROWS = 32;
export const TABLE_ROOT = 40;
export const NO_PAGE = 0xffff_ffff_ffff_ffffn;

/** Offsets in a meta page, or in its copy in the middle of page 0. */
export const META_MAGIC = 24;
export const META_VERSION = 28;
export const META_MAP_BYTES = 40;
export const META_PAGE_BYTES = 48;
export const META_FLAGS = 52;
export const META_FREE_TABLE = 48;
export const META_MAIN_TABLE = 96;
export const META_LAST_PAGE = 144;
export const META_TRANSACTION = 152;
export const META_BYTES = 168;
/** The part of a meta that describes a state: both trees, the last page and the transaction. */
export const STATE_BYTES = META_TRANSACTION + 8 - META_FREE_TABLE;
/** Meta flag: the transaction was not yet known to be on disk. */
export const META_NOT_FLUSHED = 0x1000;

/** The first two pages are the meta pages. */
export const FIRST_TREE_PAGE = 2;
/** LMDB's own limit for the depth of a tree. */
export const DEPTH_MAX = 32;
