// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { globalAgent } from "node:https";
import { join } from "node:path";
import { errorText } from "../base/error-text.ts";
import { httpRequest } from "../platform/http-request.ts";

const REQUEST_MS_MAX = 10_000;
const UNAUTHORIZED = 401;
const NOT_FOUND = 404;
const CONFLICT = 409;
/** By how much the clocks of a node and of the API server may differ. */
const CLOCK_SKEW_MS_MAX = 60_000;

export interface ApiAddress {
  readonly host: string;
  readonly port: string;
  /** Has the files `token`, `ca.crt` and `namespace`. */
  readonly accountDir: string;
}

export interface Metadata {
  readonly uid: string;
  readonly resourceVersion: string;
  readonly generation?: number;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly { readonly uid: string }[];
}

class ApiError extends Error {
  readonly status: number;

  constructor(message: string, status: number) {
    super(message);
    this.status = status;
  }
}

/**
 * Named objects in the pod's namespace, given as `pods/etcd-0`. Reads name no version, so they are
 * never stale.
 */
export class KubernetesApi {
  readonly #address: ApiAddress;

  constructor(address: ApiAddress) {
    this.#address = address;
  }

  get<T>(object: string): Promise<T> {
    return this.#call("GET", object);
  }

  /** Undefined if the object does not exist. */
  async find<T>(object: string): Promise<T | undefined> {
    try {
      return await this.get<T>(object);
    } catch (error) {
      if (error instanceof ApiError && error.status === NOT_FOUND) return undefined;
      throw error;
    }
  }

  /**
   * Whether the API has rejected a token that has not expired. The kubelet does not renew the token of
   * a terminating pod, and the API server may have shortened its lifetime.
   */
  isRevocation(error: unknown): boolean {
    if (!(error instanceof ApiError) || error.status !== UNAUTHORIZED) return false;
    try {
      const claims = Buffer.from(this.#read("token").split(".")[1] ?? "", "base64url");
      return JSON.parse(claims.toString()).exp * 1000 > Date.now() + CLOCK_SKEW_MS_MAX;
    } catch {
      return false;
    }
  }

  patch<T>(object: string, patch: object): Promise<T> {
    return this.#call("PATCH", object, patch, "merge-patch+json");
  }

  /** Creates or changes an object. Unlike a POST, a role can limit this to a name. */
  apply<T>(object: string, fields: object): Promise<T> {
    return this.#call(
      "PATCH",
      `${object}?fieldManager=etcdx&force=true`,
      fields,
      "apply-patch+yaml",
    );
  }

  /** Fails if a disruption budget is used up, or if another pod has taken the name. */
  evict(name: string, uid: string): Promise<unknown> {
    return this.#call("POST", `pods/${name}/eviction`, {
      apiVersion: "policy/v1",
      kind: "Eviction",
      metadata: { name },
      deleteOptions: { preconditions: { uid } },
    });
  }

  /** Fails if another object has taken the name. */
  delete(object: string, uid: string): Promise<unknown> {
    return this.#call("DELETE", object, { preconditions: { uid } });
  }

  /** Not cached, since the kubelet replaces the token before it expires. */
  #read(file: string): string {
    return readFileSync(join(this.#address.accountDir, file), "utf8").trim();
  }

  async #call<T>(method: string, object: string, content?: object, type = "json"): Promise<T> {
    const { host, port } = this.#address;
    const group = object.startsWith("statefulsets/") ? "apis/apps/v1" : "api/v1";
    const body = content && JSON.stringify(content);
    const { status, text } = await httpRequest({
      address: { host, port: Number(port) },
      method,
      path: `/${group}/namespaces/${this.#read("namespace")}/${object}`,
      headers: {
        authorization: `Bearer ${this.#read("token")}`,
        "content-type": `application/${type}`,
        // Node does not frame the body of a DELETE by itself.
        "content-length": `${Buffer.byteLength(body ?? "")}`,
      },
      body,
      tls: { ca: this.#read("ca.crt") },
      timeoutMs: REQUEST_MS_MAX,
      agent: globalAgent,
    }).catch((cause: unknown) => {
      const where = `the Kubernetes API at ${host}:${port}`;
      throw new Error(`cannot reach ${where}: ${errorText(cause)}`, { cause });
    });
    if (status < 300) return JSON.parse(text);
    const reason = status === CONFLICT ? "it has changed since it was read" : failureMessage(text);
    throw new ApiError(`${method} ${object}: ${reason} (${status})`, status);
  }
}

/** A proxy in front of the API server may respond with something other than a `Status`. */
function failureMessage(text: string): string {
  try {
    return `${JSON.parse(text).message ?? text}`;
  } catch {
    return text.trim();
  }
}
