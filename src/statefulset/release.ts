// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";

const REQUEST_MS_MAX = 10_000;
const NOT_FOUND = 404;

export interface ReleaseOptions {
  /** Of the StatefulSet and of the ConfigMap. */
  readonly name: string;
  /** The highest number of pods. */
  readonly podsMax: number;
  readonly host: string;
  readonly port: string;
  /** Has the files `token`, `ca.crt` and `namespace`. */
  readonly accountDir: string;
}

/** `version` makes a later write fail if the object has changed since this read. */
export interface Settings {
  readonly version: string;
  readonly size: number;
  readonly created: string | undefined;
}

export interface Scale {
  readonly version: string;
  readonly pods: number;
}

interface ApiObject {
  readonly metadata: { readonly resourceVersion: string };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: { readonly replicas?: number };
}

class ApiError extends Error {
  readonly status: number | undefined;

  constructor(message: string, status: number | undefined) {
    super(message);
    this.status = status;
  }
}

/** The Kubernetes objects of one installation. Reads name no version, so they are never stale. */
export class Release {
  readonly #options: ReleaseOptions;

  constructor(options: ReleaseOptions) {
    this.#options = options;
  }

  async settings(): Promise<Settings> {
    const { name, podsMax } = this.#options;
    const { metadata, data = {} } = await this.#call("api/v1", `configmaps/${name}`);
    const size = Number(data["members"]);
    if (!Number.isInteger(size) || size < 1 || size > podsMax) {
      throw new Error(`members in the ConfigMap ${name} must be a number from 1 to ${podsMax}`);
    }
    return { version: metadata.resourceVersion, size, created: data["created"] };
  }

  /** Changes the ConfigMap if it still has this version, and returns the new one. */
  async write(version: string, data: { created: string } | { attempt: string }): Promise<string> {
    const patch = { metadata: { resourceVersion: version }, data };
    const { metadata } = await this.#call("api/v1", `configmaps/${this.#options.name}`, patch);
    return metadata.resourceVersion;
  }

  async scale(): Promise<Scale> {
    const { metadata, spec } = await this.#call("apis/apps/v1", this.#scalePath);
    return { version: metadata.resourceVersion, pods: spec?.replicas ?? 0 };
  }

  async setPods({ version }: Scale, replicas: number): Promise<void> {
    const patch = { metadata: { resourceVersion: version }, spec: { replicas } };
    await this.#call("apis/apps/v1", this.#scalePath, patch);
  }

  /** The highest ordinal that has a data volume, plus one. */
  async volumes(): Promise<number> {
    const { name, podsMax } = this.#options;
    for (let count = podsMax; count > 0; count--) {
      try {
        await this.#call("api/v1", `persistentvolumeclaims/data-${name}-${count - 1}`);
        return count;
      } catch (error) {
        if (!(error instanceof ApiError) || error.status !== NOT_FOUND) throw error;
      }
    }
    return 0;
  }

  get #scalePath(): string {
    return `statefulsets/${this.#options.name}/scale`;
  }

  async #call(group: string, resource: string, patch?: object): Promise<ApiObject> {
    const { host, port, accountDir } = this.#options;
    // The kubelet replaces the token before it expires.
    const read = (file: string): string => readFileSync(join(accountDir, file), "utf8").trim();
    const method = patch === undefined ? "GET" : "PATCH";
    const path = `/${group}/namespaces/${read("namespace")}/${resource}`;
    const headers = {
      authorization: `Bearer ${read("token")}`,
      "content-type": "application/merge-patch+json",
    };
    const signal = AbortSignal.timeout(REQUEST_MS_MAX);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ host, port, method, path, headers, signal, ca: read("ca.crt") }, resolve)
        .on("error", (cause) => {
          const where = `the Kubernetes API at ${host}:${port}`;
          reject(new Error(`cannot reach ${where}: ${cause.message}`, { cause }));
        })
        .end(patch && JSON.stringify(patch));
    });
    const body = await text(response);
    const { statusCode } = response;
    if (statusCode === 200) return JSON.parse(body);
    throw new ApiError(`${method} ${path}: ${statusCode} ${body.trim()}`, statusCode);
  }
}
