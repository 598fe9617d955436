# The SyncNet image: one executable for the three programs and its libraries, without a shell. See docs/install/docker.md.

# Any glibc-based image with a Rust toolchain and a C compiler.
ARG SYNCNET_BUILDER=docker.io/library/rust:1-slim-bookworm

FROM ${SYNCNET_BUILDER} AS build
WORKDIR /src
COPY . .
# The commit that --version prints.
ARG SYNCNET_COMMIT
RUN SYNCNET_MULTICALL=1 CARGO_PROFILE_DIST_DEBUG=0 CARGO_PROFILE_DIST_STRIP=symbols \
    cargo build --locked --profile dist --bin syncnetd
WORKDIR /image
RUN install -D -t usr/bin /src/target/dist/syncnetd \
    && ln -s syncnetd usr/bin/syncnet && ln -s syncnetd usr/bin/syncnetctl \
    && ldd usr/bin/syncnetd | grep -o '[[:space:]]/[^ ]*' | sort -u | xargs cp --parents --dereference -t . \
    && cp --parents /etc/ssl/certs/ca-certificates.crt . \
    && install -D -m 644 /src/LICENSE usr/share/doc/syncnet/LICENSE \
    && install -d etc/syncnet \
    && echo 'syncnet:x:10001:10001::/var/lib/syncnet:/sbin/nologin' >etc/passwd \
    && echo 'syncnet:x:10001:' >etc/group \
    && install -d -m 700 /state/syncnet

FROM scratch
COPY --from=build /image /
COPY --from=build --chown=10001:10001 /state /var/lib/
USER 10001:10001
VOLUME /var/lib/syncnet
WORKDIR /var/lib/syncnet
EXPOSE 8000 8010 8020/udp 8030
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["syncnetctl", "ready"]
CMD ["syncnetd", "--init"]
