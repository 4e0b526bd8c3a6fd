# npm run release builds this image. With Docker: npm run tarball && docker build -f deploy/Dockerfile -t etcdx release
# For kubeadm, also tag it REGISTRY/etcd:3.7.5-etcdx.0.11.0: kubeadm reads etcd's version from the tag.
# Add --target nonroot for an image that runs as user 2379.

ARG BASE=debian:bookworm-slim
# Selects the tarball, since the directory may also have those of other releases.
ARG VERSION=0.11.0

FROM ${BASE} AS unpacked
ARG TARGETARCH
ARG VERSION
ADD etcdx-${VERSION}-linux-${TARGETARCH}.tar.gz /unpacked/
RUN mv /unpacked/etcdx-${VERSION}-linux-${TARGETARCH} /opt/etcdx

FROM ${BASE} AS base
ARG VERSION
LABEL org.opencontainers.image.title=etcdx org.opencontainers.image.version=${VERSION}
COPY --from=unpacked /opt/etcdx /opt/etcdx
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates libatomic1 libstdc++6 \
 && rm -rf /var/lib/apt/lists/* \
 && ln -s /opt/etcdx/bin/* /usr/local/bin/ \
 && useradd --system --uid 2379 etcd \
 && install -d -o etcd -m 700 /var/lib/etcd
# A container loses its cache with each restart, so the image has the code that one start has compiled.
RUN cd "$(mktemp -d)" \
 && { ETCDX_CACHE_DIR=$PWD etcdx server --listen-client-urls unix://c:1 --advertise-client-urls unix://c:1 \
      --listen-peer-urls unix://p:1 --initial-advertise-peer-urls unix://p:1 --initial-cluster default=unix://p:1 \
      --log-level error & } \
 && timeout 120 sh -c 'until [ -e member.code ]; do sleep 0.1; done' \
 && kill $! && { wait $! || true; } \
 && install -m 644 member.code "$(dirname "$(find /opt/etcdx -name member.cjs)")" \
 && rm -rf "$PWD"
WORKDIR /var/lib/etcd
VOLUME /var/lib/etcd
EXPOSE 2379 2380
# As in etcd's own image: other programs, such as etcdctl, take its place.
CMD ["etcd"]

FROM base AS nonroot
USER 2379

# The last target is the default. It has no USER, as etcd's image: kubeadm's pod and many operators
# mount a volume that only root can write to.
FROM base AS root
