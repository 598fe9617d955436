#!/usr/bin/env bash
#
# Installs SyncNet from the Debian package, the tarball, the output of `cargo package` and a git URL, and runs the demo
# of each outside the checkout. Also checks that upgrading restarts only a running server, and that removing keeps the data.
# The installed manual must be complete, in Markdown and in HTML, and have no dead link. That check needs Node.js.
#
#   sudo scripts/release/test_packages.sh
#
# Tests the last commit, with unoptimized builds in target/test-packages. Every installation goes to temporary overlays
# of /etc, /usr and /var in private namespaces, so the machine is not changed. systemctl is replaced by a recorder.

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
root=$(readlink -f "$(dirname "$script")/../..")
work=$root/target/test-packages

fail() {
    echo "FAILED: $*" >&2
    exit 1
}

# Hides the machine's files behind overlays, and changes to an empty directory. Runs in the new namespaces.
isolate() {
    local directory
    ip link set lo up
    mount -t tmpfs tmpfs /run
    for directory in etc usr var; do
        mkdir -p "/run/overlay/$directory"/{upper,work}
        mount -t overlay overlay "/$directory" \
            -o "lowerdir=/$directory,upperdir=/run/overlay/$directory/upper,workdir=/run/overlay/$directory/work"
    done
    # Minimal systems tell dpkg to skip man pages and services.
    rm -f /etc/dpkg/dpkg.cfg.d/* /usr/sbin/policy-rc.d /usr/bin/systemctl /bin/systemctl
    printf '#!/bin/sh\necho "$*" >>/run/systemctl.log\n' | tee /usr/bin/systemctl >/bin/systemctl
    chmod +x /usr/bin/systemctl /bin/systemctl
    mkdir -p /run/systemd/system /run/home
    export HOME=/run/home TMPDIR=/run/home USER=ann PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin
    unset "${!SYNCNET_@}" "${!XDG_@}"
    cd
}

# expect_systemctl VERBS: checks what was done to the service since the last check.
expect_systemctl() {
    local verbs
    verbs=$(grep -owE 'enable|disable|start|stop|restart|try-restart' /run/systemctl.log | xargs) || true
    [[ $verbs == "$1" ]] || fail "expected systemctl to be called with \"$1\", not \"$verbs\""
    : >/run/systemctl.log
}

# check_demo DIRECTORY: checks that the programs in PATH are those in the directory, and runs their demo.
check_demo() {
    local demo
    hash -r
    [[ $(command -v syncnetctl) == "$1/syncnetctl" ]] || fail "syncnetctl is not in $1"
    [[ $(syncnetd --version) == "syncnetd "*" ($commit, unoptimized)" ]] || fail "$(syncnetd --version) is not $commit"
    syncnetctl demo >demo.log 2>&1 &
    demo=$!
    until grep -qs '^ *http://' demo.log; do
        kill -0 "$demo" || fail "the demo exited: $(<demo.log)"
        sleep 0.1
    done
    syncnetctl check
    syncnet send ops installed
    [[ $(syncnet tail --no-follow ops) == *installed ]] || fail "the message was not stored"
    [[ $(curl -fsS -H 'Accept: text/html' "$(grep -o 'http://.*' demo.log)") == *'<html'* ]] || fail "there is no web UI"
    kill "$demo"
    wait "$demo"
}

# check_files PREFIX ZSH_DIRECTORY: checks an installation, and adds the files of a configured server.
check_files() {
    local file
    for file in man/man8/syncnetd.8.gz man/man5/syncnet.toml.5.gz doc/syncnet/examples/cluster.toml \
        bash-completion/completions/syncnet fish/vendor_completions.d/syncnetd.fish "zsh/$2/_syncnetctl"; do
        [[ -s $1/share/$file ]] || fail "$1/share/$file is missing"
    done
    "$node" "$root/scripts/release/check_manual.mjs" "$1/share/doc/syncnet"
    grep -q "^ExecStart=$1/bin/syncnetd " "$1/lib/systemd/system/syncnetd.service" || fail "the unit runs another program"
    grep -q "^ExecStart=$1/bin/syncnetctl " "$1/lib/systemd/system/syncnet-backup.service" || fail "backups run another program"
    [[ -s $1/lib/systemd/system/syncnet-backup.timer ]] || fail "the backup timer is missing"
    [[ -x $1/libexec/syncnet/certbot-hook ]] || fail "the certbot hook is missing"
    setpriv --reuid syncnet --regid syncnet --clear-groups touch /var/lib/syncnet/data
    touch /etc/syncnet/cluster.secret
}

# check_removed PREFIX
check_removed() {
    [[ -z $(find "$1"/{bin,lib/systemd,share} -name '*syncnet*') ]] || fail "files were left in $1"
    [[ $(stat -c %U /var/lib/syncnet/data) == syncnet ]] || fail "the data or its owner was removed"
    [[ -e /etc/syncnet/cluster.secret ]] || fail "the secret was removed"
}

test_deb() {
    dpkg --install "$work"/source/target/packages/*.deb
    expect_systemctl ''
    check_files /usr vendor-completions
    check_demo /usr/bin
    dpkg --install "$work"/source/target/packages/*.deb
    expect_systemctl try-restart
    dpkg --remove syncnet
    expect_systemctl stop
    dpkg --purge syncnet
    check_removed /usr
}

test_tarball() {
    tar -xf "$work"/source/target/packages/*.tar.gz --strip-components 1
    ./install.sh
    expect_systemctl try-restart
    check_files /usr/local site-functions
    check_demo /usr/local/bin
    ./install.sh --uninstall
    expect_systemctl disable
    check_removed /usr/local
}

test_crate() {
    PATH=$work/crate/bin:$PATH check_demo "$work/crate/bin"
}

test_git() {
    PATH=$work/git/bin:$PATH check_demo "$work/git/bin"
}

# Reuses only the compiled dependencies. Cargo would take the build of an earlier commit from a git URL for current.
cargo_install() {
    rm -rf "$work"/target/demo/build/syncnet
    cargo install --quiet --locked --profile demo --target-dir "$work/target" "$@"
}

# Builds every installation from a clone, which is deleted so that the programs cannot depend on it.
build() {
    rm -rf "$work"/{source,unpacked,crate,git}
    git clone --quiet --no-checkout "$root" "$work/source"
    cd "$work/source"
    git checkout --quiet --detach "$commit"
    cargo package --quiet --locked --no-verify --target-dir target
    mkdir "$work/unpacked"
    tar -xf target/package/*.crate --touch --strip-components 1 -C "$work/unpacked"
    cargo_install --root "$work/crate" --path "$work/unpacked"
    cargo_install --root "$work/git" --git "file://$work/source" --rev "$(git rev-parse HEAD)" syncnet
    PATH=$root/target/tools/bin:$PATH SYNCNET_BIN=$work/git/bin scripts/package.sh -- --fast
    rm -rf "$work/unpacked" ./{bin,conf,docs,man,src}
}

if [[ ${1:-} == --inside ]]; then
    # Mounting over /usr outside a private mount namespace would affect the machine.
    [[ $$ -eq 1 ]] || fail "--inside is for this script's own use"
    commit=$3
    node=$(command -v node)
    isolate
    "test_$2"
    exit 0
elif [[ $# -gt 0 ]]; then
    echo "usage: sudo scripts/release/test_packages.sh"
    [[ $1 == --help || $1 == -h ]] && exit 0
    exit 2
fi
unshare --mount --net true || fail "cannot create namespaces: run this script as root"
command -v node >/dev/null || fail "cannot check the manual's links: install Node.js"

commit=$(git -C "$root" rev-parse HEAD | cut -c 1-7)
unset SYNCNET_COMMIT
build
for source in deb tarball crate git; do
    echo "=== $source"
    unshare --mount --net --pid --fork --kill-child --mount-proc "$script" --inside "$source" "$commit"
done
echo PASSED
