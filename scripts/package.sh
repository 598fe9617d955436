#!/usr/bin/env bash
#
# Builds a Debian package and a tarball for this machine's architecture, in target/packages.
#
#   scripts/package.sh [--profile PROFILE] [-- CARGO_DEB_OPTIONS...]
#
# The default profile is dist. Set SYNCNET_BIN to a directory with prebuilt binaries to package those instead, and
# SYNCNET_PACKAGES to another output directory. If cargo-deb or mdBook is missing, it is installed in target/tools.

set -euo pipefail
# shellcheck source=common.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/common.sh"

cargo_deb_version=3.8.0
programs=(syncnet syncnetctl syncnetd)
out=${SYNCNET_PACKAGES:-$root/target/packages}
# The assets of [package.metadata.deb] in Cargo.toml are in this directory.
stage=$root/target/packages/stage

profile=dist
if [[ ${1:-} == --profile && -n ${2:-} ]]; then
    profile=$2
    shift 2
fi
if [[ ${1:-} == -- ]]; then
    shift
elif [[ $# -gt 0 ]]; then
    echo "usage: scripts/package.sh [--profile PROFILE] [-- CARGO_DEB_OPTIONS...]"
    [[ $1 == --help || $1 == -h ]] && exit 0
    exit 2
fi

# Creates the files of both packages in $stage, relative to the installation prefix.
stage_files() {
    local program page
    rm -rf "$stage"
    mkdir -p "$stage"/{bin,lib/systemd/system,share/doc/syncnet/examples}
    mkdir -p "$stage"/share/{bash-completion/completions,fish/vendor_completions.d,zsh/site-functions}
    for program in "${programs[@]}"; do
        strip --remove-section=.comment -o "$stage/bin/$program" "$bin"/"$program"
        "$bin/syncnetctl" completions bash "$program" >"$stage/share/bash-completion/completions/$program"
        "$bin/syncnetctl" completions fish "$program" >"$stage/share/fish/vendor_completions.d/$program.fish"
        "$bin/syncnetctl" completions zsh "$program" >"$stage/share/zsh/site-functions/_$program"
    done
    install -D "$root/conf/certbot-hook.sh" "$stage/libexec/syncnet/certbot-hook"
    for page in "$root"/man/*; do
        mkdir -p "$stage/share/man/man${page##*.}"
        gzip -9n <"$page" >"$stage/share/man/man${page##*.}/${page##*/}.gz"
    done
    cp -r "$root"/{LICENSE,README.md,SECURITY.md,docs} "$stage/share/doc/syncnet"
    # A comment holds a command for the transcript test, which a reader of the plain text could mistake for an instruction.
    find "$stage/share/doc/syncnet" -name '*.md' -exec perl -0pi -e 's/^ *<!--.*?-->\n+//gms' {} +
    "$root/scripts/manual.sh" "$stage/share/doc/syncnet/html" >/dev/null
    # The secrets of a local cluster are in the same directory.
    cp "$root"/conf/*.{cfg,conf,json,service,timer,toml,yml} "$stage/share/doc/syncnet/examples"
    mv "$stage"/share/doc/syncnet/examples/*.{service,timer} "$stage/lib/systemd/system"
}

build_tarball() {
    local name
    name=syncnet-$("$bin/syncnetd" --version | cut -d ' ' -f 2)-linux-$(uname -m)
    tar --create --gzip --file "$out/$name.tar.gz" --transform "s,^,$name/," --sort=name --owner=0 --group=0 \
        --mode=u+rw,go=rX -C "$stage" bin lib libexec share -C "$root" LICENSE -C "$root/packaging" install.sh
    echo "$out/$name.tar.gz"
}

# build_deb CARGO_DEB_OPTIONS...: adapts the staged files to the prefix /usr, and packages them.
build_deb() {
    sed -i 's,/usr/local/bin/,/usr/bin/,' "$stage"/lib/systemd/system/*.service
    mv "$stage/share/zsh/site-functions" "$stage/share/zsh/vendor-completions"
    PATH=$root/target/tools/bin:$PATH
    command -v cargo-deb >/dev/null ||
        cargo install --debug --locked --no-default-features --root "$root/target/tools" "cargo-deb@$cargo_deb_version"
    cargo-deb --manifest-path "$root/Cargo.toml" --no-build --no-strip --locked --output "$out/" "$@"
}

build "$profile"
umask 022
mkdir -p "$out"
rm -f "$out"/syncnet[-_]*
stage_files
build_tarball
build_deb "$@"
rm -rf "$stage"
