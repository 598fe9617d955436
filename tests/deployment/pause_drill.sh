# shellcheck shell=bash
#
# Measures how long a user's messages wait when the leader fails. A lost, repeated or reordered acknowledgment fails the drill.

# shellcheck source=tests/deployment/link_drills.sh
source "$(dirname "${BASH_SOURCE[0]}")/link_drills.sh"

# measure_pause DESCRIPTION FAULT...: injects the fault while the laptop posts at the leader and at a follower.
measure_pause() {
    local host
    local -A writers
    begin_link_drill
    for host in chat3 chat1; do
        on laptop "syncnetctl bench failover -s $host.example.org --rate 200 --seconds 15 --json" >"/run/pause.$host" &
        writers[$host]=$!
    done
    sleep 5
    "${@:2}"
    for host in chat3 chat1; do
        wait "${writers[$host]}" || verify "$1: the writer at $host gets every acknowledgment" false
        figure "$1, writer at $host: $(jq --slurp 'last.gap_worst_ms | round' "/run/pause.$host") ms"
    done
}

drill_pauses() {
    measure_pause restart on chat3 sudo systemctl restart syncnetd
    measure_pause crash on chat3 sudo systemctl kill --signal KILL syncnetd
    measure_pause hang freeze chat3
    thaw chat3
    measure_pause partition disconnect chat3 "${servers[@]}"
    reconnect_all
    measure_pause 'power loss' lose_site chat3
    restore_site chat3
    verify_health
}
