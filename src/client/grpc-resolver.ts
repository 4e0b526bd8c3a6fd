// SPDX-License-Identifier: Apache-2.0

import { isIP } from "node:net";
import type * as Grpc from "@grpc/grpc-js";
import { errorText } from "../base/error-text.ts";
import { splitHostPort } from "../base/host-port.ts";
import { addressesOf } from "../platform/name-resolver.ts";
import type { LookUp } from "./socket.ts";

/** The scheme of channel targets `etcdx:host:port`. */
export const RESOLVER_SCHEME = "etcdx";
/** The channel option with the route's `lookUp`. */
export const LOOK_UP_OPTION = "etcdx.look_up";

/** grpc-js's own resolver lets a name whose lookups time out delay those of the other endpoints. */
export function registerResolver({ experimental, status }: typeof Grpc): void {
  class Resolver implements Grpc.experimental.Resolver {
    readonly #target: string;
    readonly #lookUp: LookUp;
    #listener: Grpc.experimental.ResolverListener | undefined;
    #isDestroyed = false;

    constructor(
      { path }: Grpc.experimental.GrpcUri,
      listener: Grpc.experimental.ResolverListener,
      options: Grpc.ChannelOptions,
    ) {
      this.#lookUp = options[LOOK_UP_OPTION] ?? addressesOf;
      this.#target = path;
      this.#listener = listener;
    }

    static getDefaultAuthority({ path }: Grpc.experimental.GrpcUri): string {
      return path;
    }

    /** Once: each attempt to connect has a channel of its own. */
    updateResolution(): void {
      const listener = this.#listener;
      if (listener === undefined) return;
      this.#listener = undefined;
      const { host: name = "", port } = splitHostPort(this.#target) ?? {};
      const found = isIP(name) === 0 ? this.#lookUp(name) : Promise.resolve([{ address: name }]);
      const report = (result: Parameters<typeof listener>[0]): void => {
        if (!this.#isDestroyed) listener(result, {}, null, "");
      };
      found.then(
        (all) => {
          const addresses = all.map(({ address: host }) => ({ host, port: Number(port) }));
          report(experimental.statusOrFromValue(addresses.map((one) => ({ addresses: [one] }))));
        },
        (error) =>
          report(
            experimental.statusOrFromError({ code: status.UNAVAILABLE, details: errorText(error) }),
          ),
      );
    }

    destroy(): void {
      this.#isDestroyed = true;
    }
  }
  experimental.registerResolver(RESOLVER_SCHEME, Resolver);
}
