#!/usr/bin/env bash
#
# Usage: scripts/test/private_docker.sh COMMAND...
#
# Runs a command with a temporary Docker engine, on a Debian machine that has none or cannot reach an image registry.
# The engine and the command share new network, mount and PID namespaces, so published ports are private, and all
# containers end with the command.
#
# In place of the Rust image, it imports a builder image made of Debian, this machine's Rust toolchain and the crates
# in Cargo.lock, and names it in SYNCNET_BUILDER.
#
# Requires root, apt-get and micromamba. Keeps its downloads and images in target/docker.

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
cd "$(dirname "$script")/../.."
work=$PWD/target/docker
export PATH=$work/engine/usr/bin:$work/engine/usr/sbin:$PATH
export DOCKER_HOST=unix:///run/docker.sock DOCKER_CONFIG=$work/client
# Debian's engine has no buildx plugin.
export DOCKER_BUILDKIT=0
SYNCNET_BUILDER=syncnet-builder:$( (rustc --version && cat Cargo.lock) | sha256sum | head -c 12)
export SYNCNET_BUILDER

install_engine() {
    local package
    hash iptables debootstrap ip 2>/dev/null || apt-get install -y -q --no-install-recommends iptables debootstrap iproute2
    mkdir -p "$work/debs" "$DOCKER_CONFIG/cli-plugins"
    if [[ ! -x $work/engine/usr/sbin/dockerd ]]; then
        # Only unpack the packages, because installing them would start a system-wide engine.
        (cd "$work/debs" && apt-get download -q containerd runc tini docker.io)
        for package in containerd runc tini docker.io; do dpkg-deb -x "$work/debs/$package"_*.deb "$work/engine"; done
    fi
    if [[ ! -x $DOCKER_CONFIG/cli-plugins/docker-compose ]]; then
        micromamba create --yes --quiet --prefix "$work/compose" --override-channels --channel conda-forge docker-compose=2
        ln -sf "$work/compose/bin/docker-compose" "$DOCKER_CONFIG/cli-plugins"
    fi
}

# Prepares the builder image's files in $work/builder. This needs the network, so it runs before the namespaces exist.
prepare_builder() {
    local root=$work/builder site release sysroot
    [[ $(cat "$root/tag" 2>/dev/null) != "$SYNCNET_BUILDER" ]] || return 0
    if [[ ! -x $root/usr/bin/gcc || -d $root/debootstrap ]]; then
        # shellcheck disable=SC2016  # apt's own variables
        read -r site release < <(apt-get indextargets --format '$(SITE) $(RELEASE)' 'Created-By: Packages' | grep -v ' .*-')
        rm -rf "$root"
        debootstrap --variant=minbase --include=gcc,libc6-dev,ca-certificates "$release" "$root" "$site" >"$work/debootstrap.log"
        rm "$root"/var/cache/apt/archives/*.deb
    fi
    sysroot=$(rustc --print sysroot)
    cp -a "$sysroot/bin" "$sysroot/lib" "$root/usr/local"
    mkdir -p "$root/.cargo"
    cargo vendor --locked "$root/vendor" 2>/dev/null | sed "s|$root||" >"$root/.cargo/config.toml"
    echo "$SYNCNET_BUILDER" >"$root/tag"
}

start_engine() {
    mount -t tmpfs tmpfs /run
    ip link set lo up
    echo '{}' >/run/daemon.json
    dockerd --config-file /run/daemon.json --host "$DOCKER_HOST" --data-root "$work/data" >"$work/dockerd.log" 2>&1 &
    engine=$!
    trap 'kill "$engine" && wait "$engine"' EXIT
    until docker info >/dev/null 2>&1; do
        kill -0 "$engine" || { tail "$work/dockerd.log" >&2 && exit 1; }
        sleep 0.2
    done
    docker image inspect "$SYNCNET_BUILDER" >/dev/null 2>&1 ||
        tar -C "$work/builder" -c . | docker import - "$SYNCNET_BUILDER" >/dev/null
}

if (($# == 0)) || [[ $1 == -* ]]; then
    echo "usage: scripts/test/private_docker.sh COMMAND..." >&2
    exit 2
elif (($$ == 1)) && [[ -n ${SYNCNET_IN_NAMESPACES:-} ]]; then
    start_engine
    "$@"
elif ((EUID != 0)); then
    echo "skipped: a private Docker engine requires root" >&2
    exit 77
else
    install_engine
    prepare_builder
    SYNCNET_IN_NAMESPACES=1 exec unshare --net --mount --pid --mount-proc --kill-child "$script" "$@"
fi
