#!/usr/bin/env bash
#
# Follows "Install on three machines" in docs/install/three-machines.md literally, on Debian hosts that boot systemd, and then
# uses and maintains the cluster. The hosts are containers on a private network that has no route to the outside.
#
#   sudo scripts/test_install.sh PACKAGE.deb [NEWER.deb]
#
# With NEWER.deb, follows docs/operate/upgrading.md instead of maintaining the cluster: upgrades, goes back, and finalizes.
#
# Requires debootstrap, systemd-container and curl. The first run downloads a Debian system to target/install-test, from
# this machine's apt mirror or from MIRROR. Unoptimized programs can hash passwords too slowly for the default timeouts.

set -euo pipefail
# shellcheck source=test/containers.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/test/containers.sh"

commands_max=12
servers=(10.0.0.1 10.0.0.2 10.0.0.3)
laptop=10.0.0.4

# add_host ADDRESS: boots a host on the bridge. Its address is also its name in this script.
add_host() {
    local host=$1 n=${1##*.}
    create_host "$host" "host$n" "$base_image"
    ip link add "host$n" up master lan type veth peer name eth0 netns "$host"
    ip -n "$host" address add "$host/24" dev eth0
    ip -n "$host" link set eth0 up
    boot "$host"
}

await_health() {
    eventually on "${servers[0]}" sudo syncnetctl check
}

# Prints "HOST COMMAND" for each command of the guide, once for each address in the first line of its step.
documented_commands() {
    awk '
        function flush() { for (h = 1; h <= hosts; h++) for (c = 1; c <= count; c++) print host[h], command[c]; hosts = count = 0 }
        /^#/ { flush(); inside = $0 == "## Install on three machines" }
        inside && /^[0-9]+\. / {
            flush()
            for (rest = $0; match(rest, /10\.0\.0\.[0-9]+/); rest = substr(rest, RSTART + RLENGTH))
                host[++hosts] = substr(rest, RSTART, RLENGTH)
        }
        inside && sub(/^ *\$ /, "") { if (!hosts) exit 1; command[++count] = $0 }
    ' "$root/docs/install/three-machines.md"
}

follow_the_guide() {
    local steps step
    steps=$(documented_commands) || fail "a step of the guide names no host"
    [[ $steps != *[\;\&\|]* ]] || fail "the guide chains commands, which would falsify the count"
    mapfile -t steps <<<"$steps"
    ((${#steps[@]} <= commands_max)) || fail "the guide takes ${#steps[@]} commands"
    for step in "${steps[@]}"; do
        type_on "${step%% *}" "${step#* }"
    done
    expect "${servers[0]}" 'syncnetctl user list' '*ann*admin*'
    echo "ok: a logged-in administrator after ${#steps[@]} commands"
}

# expect_sandbox HOST CAPABILITIES: checks the restrictions of the running server. CAPABILITIES is its bounding set.
expect_sandbox() {
    # shellcheck disable=SC2016  # the host expands this
    expect "$1" 'sudo cat /proc/$(systemctl show --value -p MainPID syncnetd)/{status,mountinfo}' \
        $'*CapBnd:\t'"$2"$'*NoNewPrivs:\t1*Seccomp:\t2* / ro,*'
}

check_installation() {
    local host
    for host in "${servers[@]}"; do
        expect "$host" 'cd /etc/syncnet && stat -c "%n %U %a" * | xargs' \
            'cluster.secret syncnet 600 cluster.toml root 644 server.crt root 644 server.key syncnet 600'
        expect_sandbox "$host" 0000000000000000
    done
    for host in "${servers[@]:1}"; do
        expect "$host" 'sudo find /etc /home /var -name ca.key' ''
    done
    expect "${servers[0]}" 'sudo syncnetctl install cluster' '*is running*'
    echo "ok: files, sandbox and a repeated install"
}

check_failover() {
    on "${servers[0]}" syncnet send ops one
    await_health
    on "${servers[2]}" sudo systemctl kill --signal KILL syncnetd
    on "${servers[0]}" syncnet send ops two
    await_health
    expect "${servers[2]}" 'systemctl show --value -p NRestarts syncnetd' 1
    expect "${servers[0]}" 'syncnet tail --no-follow ops' '*one*two'
    echo "ok: a killed server loses nothing, and systemd restarts it"
}

# Two servers hang, so the third has no quorum for as long as the watchdog waits.
check_watchdog() {
    local host
    for host in "${servers[@]:1}"; do
        on "$host" sudo systemctl kill --signal STOP syncnetd
    done
    for host in "${servers[@]:1}"; do
        eventually on "$host" "sudo journalctl --unit syncnetd | grep 'Watchdog timeout'"
    done
    await_health
    expect "${servers[0]}" 'systemctl show --value -p NRestarts syncnetd' 0
    expect "${servers[1]}" 'systemctl show --value -p NRestarts syncnetd' 1
    echo "ok: the watchdog restarts hung servers, but not one that lacks a quorum"
}

check_newcomer() {
    local link
    on "${servers[0]}" "scp syncnet_*.deb $laptop:"
    type_on "$laptop" 'sudo apt install ./syncnet_*.deb'
    ! on "$laptop" "syncnet send --timeout 3 -s ${servers[0]}:8000 ops plaintext" || fail "plaintext was accepted"
    link=$(on "${servers[0]}" syncnetctl invite new 2>&1 | grep -o 'https://[^ '\'']*' | sed -n 1p) ||
        fail "invite new printed no link"
    type_on "$laptop" "syncnet login --invitation '$link' bob"
    power_off "${servers[0]}"
    on "$laptop" syncnet send ops three
    boot "${servers[0]}"
    await_health
    expect "${servers[0]}" 'syncnet tail --no-follow ops' '*one*two*bob*three'
    echo "ok: a newcomer joins with a link, and a host that lost power rejoins at boot"
}

# Follows "Reset a lost password" in docs/operate/accounts.md and "Change a server's address" in docs/operate/membership.md.
check_maintenance() {
    local host moved=10.0.0.22
    password='another good password'
    type_on "${servers[1]}" 'sudo syncnetctl user password ann'
    type_on "${servers[1]}" 'syncnet login ann'
    on "${servers[0]}" "sed -i s/${servers[1]}/$moved/ cluster/cluster.toml && syncnetctl cert --config cluster/cluster.toml"
    for host in "${servers[@]}"; do
        on "${servers[0]}" "scp cluster/cluster.toml cluster/server.crt $host:"
    done
    ip -n "${servers[1]}" address flush dev eth0
    ip -n "${servers[1]}" address add "$moved/24" dev eth0
    for host in "${servers[1]}" "${servers[0]}" "${servers[2]}"; do
        on "$host" 'sudo install -m 644 cluster.toml server.crt /etc/syncnet && sudo systemctl restart syncnetd'
    done
    await_health
    on "${servers[1]}" 'echo "typo = 1" | sudo tee -a /etc/syncnet/cluster.toml >/dev/null'
    on "${servers[1]}" sudo systemctl reload syncnetd
    eventually on "${servers[0]}" "sudo syncnetctl status | grep 'rejected by the last reload'"
    on "${servers[1]}" "sudo syncnetctl status 2>&1 | grep -q typo" || fail "status does not name the invalid key"
    on "${servers[1]}" sudo sed -i /^typo/d /etc/syncnet/cluster.toml
    on "${servers[1]}" sudo systemctl reload syncnetd
    await_health
    expect "${servers[0]}" "syncnetctl check --config cluster/cluster.toml --tls cluster/ca.crt" '*OK*'
    expect "$laptop" 'syncnet tail --no-follow ops' '*three'
    echo "ok: a lost password and a changed address"
}

check_removal() {
    local host
    for host in "${servers[@]}"; do
        on "$host" sudo apt-get -qq --yes purge syncnet >/dev/null
        expect "$host" 'ss -Hltn sport = 8000' ''
    done
    for host in "${servers[@]}"; do
        on "$host" 'sudo apt-get -qq install ./syncnet_*.deb && sudo syncnetctl install /etc/syncnet' >/dev/null
    done
    await_health
    expect "$laptop" 'syncnet tail --no-follow ops' '*one*two*three'
    echo "ok: removing the package keeps the data"
}

# Replaces the cluster with one whose web UI is on port 443, which needs an exception to the unit's sandbox.
check_port_443() {
    local host addresses=("${servers[0]}" 10.0.0.22 "${servers[2]}")
    on "${servers[0]}" "syncnetctl init --out https --http-port 443 ${addresses[*]}" >/dev/null
    for host in "${addresses[@]}"; do
        on "${servers[0]}" "scp https/cluster.* https/server.* $host:"
    done
    for host in "${servers[@]}"; do
        on "$host" 'sudo systemctl stop syncnetd && sudo sh -c "rm -rf /etc/syncnet/* /var/lib/syncnet/* /etc/default/syncnetd"'
    done
    for host in "${servers[@]}"; do
        on "$host" sudo syncnetctl install . >/dev/null
    done
    power_off "${servers[2]}"
    boot "${servers[2]}"
    for host in "${addresses[@]}"; do
        eventually ip netns exec "$laptop" curl --fail --silent --show-error --noproxy '*' \
            --cacert "/run/hosts/${servers[0]}/root/home/admin/https/ca.crt" "https://$host/readyz"
    done
    for host in "${servers[@]}"; do
        # 0x400 is CAP_NET_BIND_SERVICE.
        expect_sandbox "$host" 0000000000000400
    done
    echo "ok: port 443 is served with one capability, also after a boot"
}

# follow_section HEADING: runs each block of commands in a section of docs/operate/upgrading.md on one server after another, and
# posts a message after each server.
follow_section() {
    local blocks block host
    mapfile -t blocks < <(awk -v heading="## $1" '
        /^#/ { inside = $0 == heading }
        inside && sub(/^ *\$ /, "") { sub(/ +#.*/, ""); block = block (block ? " && " : "") $0 }
        /^ *```$/ && block { print block; block = "" }
    ' "$root/docs/operate/upgrading.md")
    ((${#blocks[@]} > 0)) || fail "docs/operate/upgrading.md has no commands in the section $1"
    for block in "${blocks[@]}"; do
        for host in "${servers[@]}"; do
            type_on "$host" "$block"
            posted+=("message$((${#posted[@]} + 1))")
            on "${servers[0]}" syncnet send ops "${posted[-1]}"
        done
    done
    expect "${servers[0]}" "syncnet tail --no-follow --after 0 ops | grep -o 'message[0-9]*' | xargs" "${posted[*]}"
}

# expect_versions PACKAGE.deb: checks that every server runs the version of this package.
expect_versions() {
    local host version
    version=$(dpkg-deb --field "$1" Version)
    for host in "${servers[@]}"; do
        # shellcheck disable=SC2016  # the host expands this
        expect "$host" 'sudo /proc/$(systemctl show --value -p MainPID syncnetd)/exe --version' "syncnetd ${version%-*}*"
    done
}

# check_upgrade PACKAGE.deb NEWER.deb
check_upgrade() {
    local host posted=()
    for host in "${servers[@]}"; do
        copy_package "$2" "$host"
    done
    follow_section 'Upgrade a cluster'
    expect_versions "$2"
    expect "${servers[0]}" 'sudo syncnetctl status' '*Feature level * is held'
    follow_section 'Go back'
    expect_versions "$1"
    follow_section 'Upgrade a cluster'
    follow_section 'Finalize the upgrade'
    for host in "${servers[@]}"; do
        eventually on "$host" "sudo journalctl --unit syncnetd | grep 'the feature level is now'"
    done
    echo "ok: an upgrade, going back, and a final upgrade lose nothing"
}

print_logs() {
    local host
    for host in "${servers[@]}"; do
        echo "--- $host"
        on "$host" sudo journalctl --no-pager --lines 25 --unit syncnetd || true
    done
}

if [[ $# -gt 2 || ! -f ${1:-} || ! -f ${2:-$1} ]]; then
    echo "usage: sudo scripts/test_install.sh PACKAGE.deb [NEWER.deb]"
    [[ ${1:-} == --help || ${1:-} == -h ]] && exit 0
    exit 2
fi
if [[ -z ${SYNCNET_ISOLATED:-} ]]; then
    ((EUID == 0)) || fail "run this script as root"
    hash debootstrap systemd-nspawn ssh-keygen curl || fail "install debootstrap, systemd-container, openssh-client and curl"
    [[ -d $base_image ]] || create_base_image
    run_isolated "$@"
    exit
fi

trap '(($? == 0)) || print_logs' EXIT
umask 022
prepare_namespaces
ip link add lan up type bridge
for host in "${servers[@]}" "$laptop"; do
    add_host "$host"
done
copy_package "$1" "${servers[0]}"
follow_the_guide
if (($# == 2)); then
    check_upgrade "$@"
else
    check_installation
    check_failover
    check_watchdog
    check_newcomer
    check_maintenance
    check_removal
    check_port_443
fi
echo "All checks passed."
