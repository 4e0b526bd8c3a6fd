// SPDX-License-Identifier: Apache-2.0

import type { DiskFile } from "../../base/contracts/disk.ts";

/** The first bytes of each format, and the program that unpacks it. A database begins with zeros. */
const FORMATS = [
  { name: "gzip", magic: "1f8b08", program: "gunzip" },
  ...["7801", "785e", "789c", "78da"].map(
    (magic) => ({ name: "zlib", magic, program: "pigz -dz" }) as const,
  ),
  { name: "zip", magic: "504b0304", program: "unzip" },
  { name: "zstd", magic: "28b52ffd", program: "unzstd" },
  { name: "pzstd", magic: "502a4d18", program: "unzstd" },
  { name: "xz", magic: "fd377a585a00", program: "unxz" },
  { name: "bzip2", magic: "425a68", program: "bunzip2" },
] as const;

export function compressionOf(file: Pick<DiskFile, "read">) {
  const head = Buffer.from(file.read(0, 8)).toString("hex");
  return FORMATS.find(({ magic }) => head.startsWith(magic));
}
