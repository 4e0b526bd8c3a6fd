// SPDX-License-Identifier: Apache-2.0

import { basename, dirname } from "node:path";
import type { Disk } from "../../../src/base/contracts/disk.ts";
import { BucketError } from "../../../src/platform/s3-error.ts";
import type { BucketMirrorOptions } from "../../../src/recovery/save/bucket-mirror.ts";
import { SimDisk } from "../../support/harness/sim-disk.ts";

export const BUCKET_URL = "s3://bucket";
export const BUCKET_PATH = "/bucket";
const PAGE_LENGTH = 7;

export const CONDITIONS = [
  "healthy",
  "slow",
  "full",
  "undeletable",
  "unreachable",
  "failing uploads",
] as const;

/** A bucket whose objects are files, so that a restore reads it like a downloaded copy. */
export class SimBucket {
  readonly disk = new SimDisk();
  #condition: (typeof CONDITIONS)[number] = "healthy";
  #capacity = Infinity;
  /** The uploads that a slow bucket has not accepted yet. */
  readonly #waiting: (() => void)[] = [];

  /** The objects that the first pass of a move to another bucket has copied. */
  #copied = new Map<string, Uint8Array>();

  get waitingCount(): number {
    return this.#waiting.length;
  }

  set condition(condition: (typeof CONDITIONS)[number]) {
    this.#condition = condition;
    this.#capacity = condition === "full" ? this.paths.length : Infinity;
  }

  get paths(): string[] {
    return ["", "/archive", "/.records"].flatMap((folder) => this.#objects(BUCKET_PATH + folder));
  }

  /** A pass of a copy that deletes nothing. The second brings back what has expired since the first. */
  copy(): void {
    const earlier = this.#copied;
    for (const [path, bytes] of earlier)
      if (!this.disk.stat(path)) this.disk.placeFile(path, bytes);
    const paths = earlier.size === 0 ? this.paths : [];
    this.#copied = new Map(paths.map((path) => [path, this.disk.readFile(path)]));
  }

  /** A slow bucket accepts one upload. */
  tick(): void {
    for (const resume of this.#waiting.splice(0, this.#condition === "slow" ? 1 : Infinity))
      resume();
  }

  /** @param accept throws if the process is gone, and checks what it uploads */
  client(source: Disk, accept: (upload?: string) => void): BucketMirrorOptions["s3"] {
    const pathOf = (url: string): string => {
      accept();
      if (this.#condition === "unreachable") throw new BucketError("unreachable");
      return url.replace(BUCKET_URL, BUCKET_PATH);
    };
    const put = async (url: string, bytes: Uint8Array): Promise<void> => {
      if (this.#condition === "slow")
        await new Promise<void>((resume) => this.#waiting.push(resume));
      const path = pathOf(url);
      if (this.paths.length >= this.#capacity) throw new BucketError("quota exceeded", true);
      if (this.#condition === "failing uploads") throw new BucketError("slow down");
      accept(path);
      this.disk.placeFile(path, bytes);
    };
    const list = (url: string, start: string, after: string) =>
      this.#objects(pathOf(url))
        .map((path) => ({ name: basename(path), bytes: this.disk.stat(path)?.size ?? 0 }))
        .filter(({ name }) => name.startsWith(start) && name > after)
        .slice(0, PAGE_LENGTH);
    return {
      async *listPages(url, { prefix = "", after = "" } = {}) {
        for (let page = list(url, prefix, after); page.length > 0;) {
          yield page;
          page = page.length < PAGE_LENGTH ? [] : list(url, prefix, page.at(-1)?.name ?? "");
        }
      },
      uploadFile: async (path, url) => {
        if (source.stat(path) === undefined)
          throw Object.assign(new Error(path), { code: "ENOENT" });
        const file = source.open(path, "read");
        const bytes = file.read(0, file.size());
        file.close();
        await put(url, bytes);
      },
      createEmpty: (url) => put(url, new Uint8Array()),
      deleteObject: async (url) => {
        const path = pathOf(url);
        if (this.#condition === "undeletable") throw new BucketError("forbidden", true);
        if (this.disk.stat(dirname(path)) !== undefined) this.disk.removeTree(path);
      },
      abortUploads: async () => {},
    };
  }

  #objects(folder: string): string[] {
    const names = this.disk
      .list(folder)
      .filter((name) => name !== "archive" && name !== ".records");
    return names.map((name) => `${folder}/${name}`);
  }
}
