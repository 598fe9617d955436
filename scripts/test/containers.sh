# shellcheck shell=bash
#
# Debian hosts that boot systemd in containers, for test_install.sh and deployment.sh. A host's files are in
# /run/hosts/HOST/root, and its network namespace is named HOST. The caller connects the hosts.

# shellcheck source=scripts/common.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../common.sh"

base_image=$root/target/install-test/root
password='correct horse battery'

fail() {
    echo "${0##*/}: $*" >&2
    exit 1
}

create_base_image() {
    local suite mirror new
    suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    # shellcheck disable=SC2016  # apt expands this
    mirror=${MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' "Codename: $suite" 'Label: Debian' | sed -n 1p)}
    [[ -n $mirror ]] || fail "apt knows no Debian mirror for $suite: run apt-get update, or set MIRROR"
    # debootstrap fails in a path with a space, which the checkout's may have.
    new=$(mktemp --directory /var/tmp/syncnet-image.XXXXXX)
    chmod 755 "$new"
    debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,sudo,openssh-server,openssh-client,iproute2 \
        "$suite" "$new" "$mirror" || fail "debootstrap has failed: see $new/debootstrap/debootstrap.log"
    mkdir -p "${base_image%/*}"
    rm -rf --one-file-system "$base_image.new"
    # A move to another file system can be interrupted, so only a rename completes the image.
    mv "$new" "$base_image.new"
    mv "$base_image.new" "$base_image"
}

# run_isolated ARGUMENT...: runs this script again in new namespaces, so that its processes, mounts and interfaces
# disappear with it.
run_isolated() {
    local hierarchy
    hierarchy=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) || fail "cgroup2 is not mounted"
    cgroup=$hierarchy$(sed -n 's/^0:://p' /proc/self/cgroup)/syncnet-test-$BASHPID
    mkdir "$cgroup"
    trap remove_cgroup EXIT
    (
        echo "$BASHPID" >"$cgroup/cgroup.procs"
        SYNCNET_ISOLATED=$cgroup exec setpriv --pdeathsig KILL \
            unshare --cgroup --mount --net --pid --fork --kill-child --mount-proc "$BASH" "$0" "$@"
    ) &
    wait "$!"
}

remove_cgroup() {
    echo 1 >"$cgroup/cgroup.kill"
    while grep -q 'populated 1' "$cgroup/cgroup.events"; do sleep 0.1; done
    find "$cgroup" -depth -type d -delete
} 2>/dev/null

prepare_namespaces() {
    mount -t tmpfs tmpfs /run
    # Show systemd-nspawn only this test's part of the cgroup hierarchy.
    mount -t tmpfs tmpfs /sys/fs/cgroup
    mount -t cgroup2 cgroup2 /sys/fs/cgroup
    ssh-keygen -q -t ed25519 -N '' -f /run/ssh-key
}

# create_host HOST HOSTNAME IMAGE: creates a host with an ordinary user, who can use sudo and can reach the other hosts
# with ssh.
create_host() {
    local dir=/run/hosts/$1
    mkdir -p "$dir"/{upper,work,root}
    mount -t overlay overlay -o "lowerdir=$3,upperdir=$dir/upper,workdir=$dir/work" "$dir/root"
    echo "$2" >"$dir/root/etc/hostname"
    echo "127.0.0.1 localhost $2" >"$dir/root/etc/hosts"
    : >"$dir/root/etc/machine-id"
    chroot "$dir/root" useradd --create-home --shell /bin/bash admin
    echo 'admin ALL=(ALL) NOPASSWD: ALL' >"$dir/root/etc/sudoers.d/admin"
    install -D -m 600 /run/ssh-key "$dir/root/home/admin/.ssh/id_ed25519"
    cp /run/ssh-key.pub "$dir/root/home/admin/.ssh/authorized_keys"
    printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\n' >"$dir/root/home/admin/.ssh/config"
    chroot "$dir/root" chown -R admin: /home/admin
    ip netns add "$1"
    ip -n "$1" link set lo up
}

boot() {
    local dir=/run/hosts/$1 cgroup=/sys/fs/cgroup/$1-${EPOCHREALTIME//[!0-9]/}
    mkdir "$cgroup"
    echo "$cgroup" >"$dir/cgroup"
    (
        echo "$BASHPID" >"$cgroup/cgroup.procs"
        exec systemd-nspawn --boot --quiet --register=no --keep-unit --console=read-only --link-journal=no \
            --resolv-conf=off --machine "$(<"$dir/root/etc/hostname")" --directory "$dir/root" \
            --network-namespace-path "/run/netns/$1"
    ) </dev/null >/dev/null 2>"$dir/nspawn.log" &
    echo "$!" >"$dir/nspawn.pid"
    disown
    eventually has_booted "$1"
}

has_booted() {
    local dir=/run/hosts/$1
    cat "$dir/nspawn.log"
    pgrep --parent "$(<"$dir/nspawn.pid")" --exact systemd >"$dir/init.pid" && on "$1" systemctl is-active multi-user.target
}

power_off() {
    kill -KILL "$(<"/run/hosts/$1/init.pid")"
    # systemd-nspawn locks the host's directory until it has exited.
    eventually grep -q 'populated 0' "$(<"/run/hosts/$1/cgroup")/cgroup.events"
}

# on HOST COMMAND...: runs a shell command in the user's home directory.
on() {
    nsenter --target "$(<"/run/hosts/$1/init.pid")" --all env -i /sbin/runuser --login admin --command "${*:2}"
}

# type_on HOST COMMAND: like `on`, but in a terminal, where each password prompt and confirmation is answered.
type_on() {
    local text='' char from to
    echo "$1\$ $2"
    # Bash closes the descriptors of a coprocess when it ends, so it waits for a line until they have been copied.
    coproc terminal { read -r && on "$1" "timeout --foreground 120 script --quiet --return --command ${2@Q} /dev/null"; }
    local pid=$!
    exec {from}<&"${terminal[0]}" {to}>&"${terminal[1]}"
    echo >&"$to"
    while IFS= read -r -N 1 -u "$from" char; do
        printf %s "$char"
        text=${text#*$'\n'}$char
        [[ $char != ' ' || ${text,,} != *password*': ' ]] || echo "$password" >&"$to"
        [[ $text != *'[Y/n] ' ]] || echo y >&"$to"
    done
    exec {from}<&- {to}>&-
    wait "$pid" || fail "the command failed on $1: $2"
}

# eventually COMMAND...: repeats a command until it succeeds, for up to a minute.
eventually() {
    local deadline=$((SECONDS + 60)) output
    until output=$("$@" 2>&1); do
        ((SECONDS < deadline)) || fail "timed out: $*"$'\n'"$output"
        sleep 0.2
    done
}

# expect HOST COMMAND PATTERN: checks that a command succeeds and that its output matches.
expect() {
    local output
    output=$(on "$1" "$2") || fail "the command failed on $1: $2"$'\n'"$output"
    # shellcheck disable=SC2053  # $3 is a pattern
    [[ $output == $3 ]] || fail "unexpected output of $2 on $1:"$'\n'"$output"
}

# copy_package PACKAGE.deb HOST
copy_package() {
    install -m 644 "$1" "/run/hosts/$2/root/home/admin/syncnet_$(dpkg-deb --field "$1" Version).deb"
}
