# shellcheck shell=bash
#
# Installs what a deployment needs: tools on this machine, the hosts' image, and a package of the programs under test.

# shellcheck source=tests/deployment/layout.sh
source "$(dirname "${BASH_SOURCE[0]}")/layout.sh"

declare -A tool_packages=([debootstrap]=debootstrap [systemd-nspawn]=systemd-container [ssh-keygen]=openssh-client
    [ip]=iproute2 [nft]=nftables [pgrep]=procps [curl]=curl [jq]=jq [openssl]=openssl [node]=nodejs [npm]=npm
    [/usr/bin/python3]=python3)
image_packages=(bind9 bind9-dnsutils ca-certificates certbot chromium cron curl etcd-server fonts-dejavu-core libnss3-tools
    pebble prometheus-alertmanager python3-certbot-dns-rfc2136 tmux)

skip() {
    echo "cannot run the reference deployment: $*" >&2
    exit 77
}

check_machine() {
    ((EUID == 0)) || skip "it requires root"
    [[ -f /etc/debian_version ]] || skip "it requires Debian"
    unshare --cgroup --mount --net --pid --fork true || skip "cannot create namespaces"
    findmnt --types cgroup2 >/dev/null || skip "cgroup2 is not mounted"
    { [[ -c /dev/net/tun ]] && : <>/dev/net/tun; } 2>/dev/null || skip "cannot open /dev/net/tun (try: modprobe tun)"
}

install_tools() {
    local tool missing=()
    for tool in "${!tool_packages[@]}"; do
        command -v "$tool" >/dev/null || missing+=("${tool_packages[$tool]}")
    done
    if ((${#missing[@]} > 0)); then
        { apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends "${missing[@]}"; } ||
            skip "cannot install ${missing[*]}"
    fi
    if ! cmp --silent "$root"/{tests,target}/page/package.json || [[ ! -d $root/target/page/node_modules ]]; then
        install -D -m 644 "$root"/{tests,target}/page/package.json
        (cd "$root/target/page" && npm install --no-audit --no-fund --no-package-lock --silent) || skip "npm install failed"
    fi
}

# Adds the packages of all hosts to one image, because the hosts cannot reach a mirror.
create_image() {
    [[ $(cat "$image.packages" 2>/dev/null) != "${image_packages[*]}" ]] || return 0
    echo "Creating the hosts' image. This takes a few minutes, once."
    [[ -d $base_image ]] || create_base_image >/dev/null
    rm -rf --one-file-system "$image"
    cp -a "$base_image" "$image"
    cp /etc/{resolv.conf,hosts} "$image/etc"
    # The exit status 101 keeps the packages from starting their services.
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$image/usr/sbin/policy-rc.d"
    DEBIAN_FRONTEND=noninteractive unshare --mount --pid --fork --mount-proc="$image/proc" chroot "$image" sh -ec "
        apt-get -qq update
        apt-get -qq -o Dpkg::Options::=--force-unsafe-io install --no-install-recommends ${image_packages[*]}
        apt-get clean
        systemctl disable etcd named prometheus-alertmanager apt-daily.timer apt-daily-upgrade.timer
        rm -r /usr/sbin/policy-rc.d /var/lib/apt/lists/*" >"$image.log" 2>&1 || skip "cannot create the image: see $image.log"
    # A login session for each command of a drill would cost more than the command.
    sed -i /pam_systemd/d "$image"/etc/pam.d/*
    echo "${image_packages[*]}" >"$image.packages"
}

# Sets SYNCNET_PACKAGE, unless it is set, to a package of the programs. Reuses one that has the same contents.
create_package() {
    local key directory
    [[ -z ${SYNCNET_PACKAGE:-} ]] || return 0
    build
    key=$(cat "$bin"/syncnet{,ctl,d} "$root"/conf/*.{service,sh} "$root"/packaging/debian/* "$root/scripts/package.sh" | cksum)
    directory=$cache/packages/${key%% *}
    if [[ ! -d $directory ]]; then
        SYNCNET_BIN=$bin SYNCNET_PACKAGES=$directory.new "$root/scripts/package.sh" -- --fast --compress-system --compress-type gzip >/dev/null
        mv "$directory.new" "$directory"
    fi
    touch "$directory"
    find "$cache/packages" -mindepth 1 -maxdepth 1 -mmin +1440 -exec rm -r {} +
    SYNCNET_PACKAGE=$(echo "$directory"/*.deb)
    export SYNCNET_PACKAGE
}

install_prerequisites() {
    local lock
    check_machine
    mkdir -p "$cache"
    exec {lock}>"$cache/prerequisites.lock"
    flock "$lock"
    install_tools
    create_image
    create_package
    exec {lock}>&-
}
