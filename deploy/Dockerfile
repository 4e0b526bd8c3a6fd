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
