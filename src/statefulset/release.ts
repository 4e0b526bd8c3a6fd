// SPDX-License-Identifier: Apache-2.0

import type { KubernetesApi, Metadata } from "./kubernetes-api.ts";

export interface Settings {
  /** The ConfigMap that has `created`, and its version, which makes a write fail after another one. */
  readonly record: { readonly name: string; readonly version: string };
  readonly size: number;
  readonly created: string | undefined;
  /** The hash of the pod template that was rendered with these settings. */
  readonly template?: string | undefined;
}

export interface Scale {
  /** Of the StatefulSet. */
  readonly uid: string;
  readonly version: string;
  readonly pods: number;
}

interface ApiObject {
  readonly metadata: Metadata;
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: { readonly replicas?: number };
}

/** The settings, the record and the size of one installation. */
export class Release {
  readonly #api: KubernetesApi;
  readonly #name: string;
  readonly #podsMax: number;

  /** @param name of the StatefulSet and of the ConfigMap */
  constructor(api: KubernetesApi, name: string, podsMax: number) {
    this.#api = api;
    this.#name = name;
    this.#podsMax = podsMax;
  }

  async settings(): Promise<Settings> {
    const [name, podsMax] = [this.#name, this.#podsMax];
    const rendered = await this.#api.get<ApiObject>(`configmaps/${name}`);
    // The chart of 0.2.0 has no state, and keeps `created` with the settings.
    const { members, state, created, template } = rendered.data ?? {};
    const size = Number(members);
    if (!Number.isInteger(size) || size < 1 || size > podsMax) {
      throw new Error(`members in the ConfigMap ${name} must be a number from 1 to ${podsMax}`);
    }
    const { metadata, data } = state ? await this.#state(state, rendered) : rendered;
    const record = { name: state || name, version: metadata.resourceVersion };
    if (created !== undefined && data?.["created"] === undefined) {
      return { record: await this.write(record, { created }), size, created, template };
    }
    return { record, size, created: data?.["created"], template };
  }

  /** Changes the record if it still has this version. */
  async write(
    { name, version }: Settings["record"],
    data: { created: string } | { attempt: string },
  ): Promise<Settings["record"]> {
    const patch = { metadata: { resourceVersion: version }, data };
    const { metadata } = await this.#api.patch<ApiObject>(`configmaps/${name}`, patch);
    return { name, version: metadata.resourceVersion };
  }

  async scale(): Promise<Scale> {
    const { metadata, spec } = await this.#api.get<ApiObject>(`statefulsets/${this.#name}/scale`);
    return { uid: metadata.uid, version: metadata.resourceVersion, pods: spec?.replicas ?? 0 };
  }

  async setPods({ version }: Scale, replicas: number): Promise<void> {
    const patch = { metadata: { resourceVersion: version }, spec: { replicas } };
    await this.#api.patch(`statefulsets/${this.#name}/scale`, patch);
  }

  /** The highest ordinal that has a data volume, plus one. */
  async volumes(): Promise<number> {
    for (let count = this.#podsMax; count > 0; count--) {
      if (await this.#api.find(`persistentvolumeclaims/data-${this.#name}-${count - 1}`)) {
        return count;
      }
    }
    return 0;
  }

  /** The ConfigMap that no template renders. Kubernetes deletes it once both its owners are gone. */
  async #state(name: string, rendered: ApiObject): Promise<ApiObject> {
    const [api, object] = [this.#api, `configmaps/${name}`];
    const set = await api.get<ApiObject>(`statefulsets/${this.#name}`);
    const ownerReferences = [
      { apiVersion: "v1", kind: "ConfigMap", name: this.#name, uid: rendered.metadata.uid },
      { apiVersion: "apps/v1", kind: "StatefulSet", name: this.#name, uid: set.metadata.uid },
    ];
    const state = await api.find<ApiObject>(object);
    if (state !== undefined) {
      const owners = state.metadata.ownerReferences?.map(({ uid }) => uid) ?? [];
      const current = ownerReferences.filter(({ uid }) => owners.includes(uid));
      if (current.length === ownerReferences.length) return state;
      // It is that of an uninstalled release, and garbage collection has not got to it yet.
      if (current.length === 0) await api.delete(object, state.metadata.uid);
    }
    const metadata = { name, ownerReferences };
    return api.apply(object, { apiVersion: "v1", kind: "ConfigMap", metadata });
  }
}
