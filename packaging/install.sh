#!/bin/sh
#
# Installs the unpacked SyncNet tarball in /usr/local, creates the service user, and restarts a running server.
#
#   sudo ./install.sh [--uninstall]
#
# Uninstalling keeps /var/lib/syncnet, /etc/syncnet, backups and the user.

set -eu
prefix=/usr/local
cd "$(dirname "$(readlink -f "$0")")"

case $* in
'' | --uninstall) ;;
*)
    echo "usage: install.sh [--uninstall]" >&2
    exit 2
    ;;
esac
if [ ! -f bin/syncnetd ]; then
    echo "install.sh: $PWD/bin/syncnetd not found: run the install.sh of an unpacked tarball" >&2
    exit 2
elif [ "$(id -u)" -ne 0 ]; then
    echo "install.sh: cannot write to $prefix: run this script as root" >&2
    exit 2
fi

# Runs systemctl if systemd manages this machine.
manage() {
    [ ! -d /run/systemd/system ] || systemctl "$@"
}

if [ "$*" = --uninstall ]; then
    manage disable --now syncnetd.service syncnet-backup.timer || true
    find bin lib share -type f | while read -r file; do rm -f "$prefix/$file"; done
    rm -rf "$prefix/share/doc/syncnet" "$prefix/libexec/syncnet"
    manage daemon-reload
    echo "Uninstalled SyncNet. /var/lib/syncnet and /etc/syncnet were kept."
    exit 0
fi

umask 022
install -D -m 755 -t "$prefix/bin" bin/*
install -D -m 755 -t "$prefix/libexec/syncnet" libexec/syncnet/*
# Pages that only an earlier version had would otherwise stay, and look current.
rm -rf "$prefix/share/doc/syncnet/docs" "$prefix/share/doc/syncnet/html"
find lib share -type f | while read -r file; do install -D -m 644 "$file" "$prefix/$file"; done
getent group syncnet >/dev/null || groupadd --system syncnet
getent passwd syncnet >/dev/null ||
    useradd --system --gid syncnet --home-dir /var/lib/syncnet --no-create-home --shell /usr/sbin/nologin syncnet
[ -d /etc/syncnet ] || install -d -m 755 /etc/syncnet
[ -d /var/lib/syncnet ] || install -d -m 700 -o syncnet -g syncnet /var/lib/syncnet
manage daemon-reload
manage try-restart syncnetd.service
echo "Installed $("$prefix/bin/syncnetd" --version) in $prefix."
