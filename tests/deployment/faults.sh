# shellcheck shell=bash
#
# The faults that drills inject, each with its repair.

# shellcheck source=tests/deployment/network.sh
source "$(dirname "${BASH_SOURCE[0]}")/network.sh"

# silence_name_servers ADDRESS...: drops the queries to these addresses.
silence_name_servers() {
    local addresses=$*
    ip netns exec provider nft -f - <<END
table ip silence {
    chain input {
        type filter hook input priority 0
        ip daddr { ${addresses// /, } } meta l4proto { tcp, udp } th dport 53 drop
    }
}
END
}

restore_name_servers() {
    ip netns exec provider nft delete table ip silence
}

# freeze HOST: stops all its processes, including systemd's watchdog. Its kernel still accepts connections.
freeze() {
    echo 1 >"$(<"/run/hosts/$1/cgroup")/cgroup.freeze"
}

thaw() {
    echo 0 >"$(<"/run/hosts/$1/cgroup")/cgroup.freeze"
}

# disconnect HOST OTHER...: drops all packets between a host and the others, which can be "all".
disconnect() {
    local other
    for other in "${@:2}"; do
        [[ $other == "$1" ]] || link "$1" "$other" up=0 >/dev/null
    done
}

reconnect_all() {
    link all all up=1 >/dev/null
}

# lose_site HOST: cuts its power. Its links go first, because the kernel would otherwise reset its connections.
lose_site() {
    disconnect "$1" all
    power_off "$1"
}

restore_site() {
    link "$1" all up=1 >/dev/null
    boot "$1"
}

# Stops all servers before it starts any, so that none keeps an address in memory.
restart_all_servers() {
    local host
    for host in "${servers[@]}"; do
        on "$host" sudo systemctl stop syncnetd
    done
    for host in "${servers[@]}"; do
        on "$host" sudo systemctl start --no-block syncnetd
    done
}
