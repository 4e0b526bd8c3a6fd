// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { globalAgent } from "node:https";
import { join } from "node:path";
import { errorText } from "../base/error-text.ts";
import { httpRequest } from "../platform/http-request.ts";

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
  readonly status: number;

  constructor(message: string, status: number) {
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
    const { status, text } = await httpRequest({
      address: { host, port: Number(port) },
      method,
      path,
      headers,
      body: patch && JSON.stringify(patch),
      tls: { ca: read("ca.crt") },
      timeoutMs: REQUEST_MS_MAX,
      agent: globalAgent,
    }).catch((cause: unknown) => {
      const where = `the Kubernetes API at ${host}:${port}`;
      throw new Error(`cannot reach ${where}: ${errorText(cause)}`, { cause });
    });
    if (status === 200) return JSON.parse(text);
    throw new ApiError(`${method} ${path}: ${status} ${text.trim()}`, status);
  }
}
