# shellcheck shell=bash
#
# Creates the hosts, and connects each pair of them with an emulated link.

# shellcheck source=tests/deployment/layout.sh
source "$(dirname "${BASH_SOURCE[0]}")/layout.sh"

# link A B [KEY=VALUE...]: changes links, and prints their settings. See relay.py.
link() {
    /usr/bin/python3 "$parts/relay.py" link /run/relay.sock "$@"
}

reset_links() {
    link all all reset && link chat1 chat2 delay=10 && link chat1 chat3 delay=20 && link chat2 chat3 delay=30
} >/dev/null

start_relay() {
    local host networks=()
    for host in "${hosts[@]}"; do
        networks+=("$host=${address[$host]}")
    done
    # A relay that waits for the processor would add delay.
    nice -n -15 /usr/bin/python3 "$parts/relay.py" serve /run/relay.sock "${networks[@]}" &
    eventually reset_links
}

connect_host() {
    ip link set "$1" netns "$1" name eth0
    ip -n "$1" address add "${address[$1]}/32" dev eth0
    ip -n "$1" link set eth0 up
    # Unlike the sysctl, a route can select an algorithm that this machine does not allow to its namespaces.
    ip -n "$1" route add default dev eth0 congctl cubic
    printf 'nameserver %s\n' "${name_servers[@]}" | put "$1" /etc/resolv.conf
}

create_hosts() {
    local host
    start_relay
    for host in "${hosts[@]}"; do
        create_host "$host" "$host" "$image"
        connect_host "$host"
    done
    in_parallel boot "${hosts[@]}"
    ip -n provider address add "${name_servers[1]}/32" dev eth0
}
