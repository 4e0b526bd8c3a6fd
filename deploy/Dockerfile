# npm run tarball && docker build -f deploy/Dockerfile -t etcdx release

FROM debian:bookworm-slim AS unpacked
ARG TARGETARCH
ADD etcdx-*-linux-${TARGETARCH}.tar.gz /unpacked/
RUN mv /unpacked/etcdx-* /opt/etcdx

FROM debian:bookworm-slim
COPY --from=unpacked /opt/etcdx /opt/etcdx
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates libatomic1 libstdc++6 \
 && rm -rf /var/lib/apt/lists/* \
 && ln -s /opt/etcdx/bin/* /usr/local/bin/ \
 && useradd --system --uid 2379 etcd \
 && install -d -o etcd -m 700 /var/lib/etcd
# No USER, as in etcd's image: kubeadm's pod and many operators mount a volume that only root can
# write to. Run it with --user 2379 where you can; our manifest and chart do.
WORKDIR /var/lib/etcd
VOLUME /var/lib/etcd
EXPOSE 2379 2380
# As in etcd's own image: other programs, such as etcdctl, take its place.
CMD ["etcd"]
