#!/usr/bin/env bash
#
# Compares SyncNet with Redis, InspIRCd and ntfy on this machine.
#
#   scripts/compare.sh [--runs N] [--seconds N]
#
# Runs each workload on one system after the other, each time on new servers, and prints the medians of several runs
# (default: 5, of 4 seconds each), their ratios, and each system's version and durability. ONLY=TEXT selects the workloads
# whose titles contain TEXT, and SYSTEMS="syncnet redis" selects systems. SYNCNET_BIN and PEERS_GENERATOR name prebuilt
# programs: the directory of SyncNet's binaries, and the load generator of benches/peers.
#
# Requires jq, redis-server and inspircd (apt install jq redis-server inspircd), and ntfy or micromamba.

set -euo pipefail
export LC_ALL=C
# shellcheck source=trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/trial.sh"

runs=5 seconds=4
parse_counts 'runs seconds' "$@"
systems=" ${SYSTEMS:-syncnet redis inspircd ntfy} "
PATH+=:/usr/sbin:$root/target/foreign/ntfy/bin
[[ $systems != *' ntfy '* ]] || command -v ntfy >/dev/null || "$root/scripts/install_ntfy.sh" || true
for program in jq $systems; do
    [[ $program == syncnet ]] || command -v "${program/redis/redis-server}" >/dev/null ||
        { echo "$program is not installed; see the top of scripts/compare.sh" >&2; exit 2; }
done
ulimit -n 16384 || { echo "the idle workload needs 16,384 file descriptors (see ulimit -Hn)" >&2; exit 2; }

# spawn NAME PORT COMMAND…: starts a server, and waits until it accepts connections.
spawn() {
    local deadline=$((SECONDS + 20))
    "${@:3}" </dev/null >>"$work/$1.log" 2>&1 &
    pid_of[$1]=$!
    until { : <>"/dev/tcp/127.0.0.1/$2"; } 2>/dev/null; do
        ((SECONDS < deadline)) || die "$1 did not start"
        sleep 0.05
    done
}

# Each start function sets `port` to the server that takes the load.
start_syncnet() {
    start_all
    await_preferred_leader
    port=$((base + 3))
}

start_redis() {
    local n replica=() deadline=$((SECONDS + 30))
    port=$((base + 4))
    for n in 0 1 2; do
        mkdir "$work/redis$n"
        spawn "redis$n" $((port + n)) redis-server --bind 127.0.0.1 --port $((port + n)) --dir "$work/redis$n" --save '' \
            --appendonly yes --appendfsync always --auto-aof-rewrite-percentage 0 --repl-diskless-sync-delay 0 "${replica[@]}"
        replica=(--replicaof 127.0.0.1 "$port")
    done
    until [[ $(printf 'SET ready 1\nWAIT 2 200\n' | redis-cli -p "$port" | tail -n 1) == 2 ]]; do
        ((SECONDS < deadline)) || die "the replicas of Redis did not connect"
    done
}

start_inspircd() {
    port=$((base + 7))
    mkdir "$work/inspircd"
    cat >"$work/inspircd/inspircd.conf" <<CONF
<server name="bench.test" description="Benchmark" network="Benchmark">
<bind address="127.0.0.1" port="$port" type="clients">
<connect allow="*" localmax="10000" globalmax="10000" maxconnwarn="no" resolvehostnames="no" useident="no" fakelag="no"
         threshold="100000000" commandrate="100000000" recvq="1M" softsendq="1M" hardsendq="16M" pingfreq="1h">
<performance softlimit="10000" somaxconn="4096" clonesonconnect="no">
<dns server="127.0.0.1">
<path datadir="$work/inspircd" logdir="$work/inspircd" runtimedir="$work/inspircd">
CONF
    spawn inspircd "$port" inspircd --config "$work/inspircd/inspircd.conf" --nofork --nolog --nopid --runasroot
}

start_ntfy() {
    port=$((base + 8))
    mkdir "$work/ntfy"
    # The empty file keeps this machine's /etc/ntfy/server.yml out. The pragmas keep SQLite from syncing each message.
    touch "$work/ntfy/server.yml"
    spawn ntfy "$port" ntfy serve --config "$work/ntfy/server.yml" --listen-http "127.0.0.1:$port" --log-level warn \
        --cache-file "$work/ntfy/cache.db" --cache-startup-queries 'pragma journal_mode = WAL; pragma synchronous = normal;' \
        --visitor-request-limit-exempt-hosts 127.0.0.1 --visitor-subscription-limit 10000 --keepalive-interval 1h
}

# load SYSTEM WORKLOAD NUMBER…: prints the JSON report of one run.
load() {
    local ours=(--json --timeout 30 -s "127.0.0.1:$port") theirs=("$generator" "${1/inspircd/irc}" "127.0.0.1:$port" "$2")
    local -x XDG_CONFIG_HOME=$work/home XDG_STATE_HOME=$work/home
    case $1:$2 in
    syncnet:publish) "$bin/syncnetctl" bench publish "${ours[@]}" --connections "$3" --in-flight "$4" --seconds "$seconds" ;;
    syncnet:fanout) "$bin/syncnetctl" bench fanout "${ours[@]}" --readers "$3" --seconds "$seconds" ${4:+--rate "$4"} ;;
    syncnet:idle) "$bin/syncnetctl" bench idle "${ours[@]}" --connections "$3" --seconds 1 ;;
    *:publish) "${theirs[@]}" "$3" "$4" "$seconds" ;;
    *:fanout) "${theirs[@]}" "$3" "$seconds" "${@:4}" ;;
    *:idle) "${theirs[@]}" "$3" "${pid_of[$1]}" ;;
    esac
}

# compare TITLE higher|lower JQ_FILTER PEERS WORKLOAD NUMBER…: prints a row for each system. `higher` or `lower` is better.
compare() {
    local title=$1 better=$2 filter=$3 run system selected=()
    [[ $title == *"${ONLY:-}"* ]] || return 0
    for system in syncnet $4; do
        [[ $system != syncnet && $systems != *" $system "* ]] || selected+=("$system")
    done
    rm -f "$work"/results.*
    for ((run = 0; run < runs; run++)); do
        for system in "${selected[@]}"; do
            "start_$system"
            load "$system" "${@:5}" 2>>"$work/load.log" | jq -e "$filter" >>"$work/results.$system" || die "$title: $system failed"
            discard_servers
        done
    done
    printf '\n%s\n' "$title"
    for system in "${selected[@]}"; do
        sort -g "$work/results.$system" | awk -v name="$system" -v median="$(median "results.$system")" \
            -v ours="$(median results.syncnet)" -v better="$better" '
            function short(x) { return sprintf(x < 100 ? "%.2f" : "%.0f", x) }
            NR == 1 { lowest = $1 }
            END {
                printf "  %-10s %9s  (%s to %s)", name, short(median), short(lowest), short($1)
                if (name != "syncnet") printf ", ratio %.2f", (better == "higher" ? ours / median : median / ours)
                print ""
            }'
    done
}

describe() {
    printf '%s CPUs (%s), Linux %s. Medians of %s runs of %s s, with 128-byte messages.\nA ratio above 1 favors SyncNet.\n\n' "$(nproc)" \
        "$(sed -n '/^model name/{s/.*: //p;q}' /proc/cpuinfo)" "$(uname -r)" "$runs" "$seconds"
    printf '%s\n  3 servers. A message is synced to disk on 2 before it is acknowledged or delivered.\n' "$("$bin/syncnetd" --version)"
    [[ $systems != *' redis '* ]] ||
        printf 'Redis %s\n  A primary and 2 replicas, with appendfsync always. WAIT 1 follows each batch of XADD commands.\n' \
            "$(redis-server --version | sed 's/.* v=\([^ ]*\).*/\1/')"
    [[ $systems != *' inspircd '* ]] || printf '%s\n  1 server. It stores nothing.\n' "$(inspircd --version)"
    [[ $systems != *' ntfy '* ]] ||
        printf '%s\n  1 server. A message is written to SQLite before it is acknowledged, but not synced.\n' \
            "$(ntfy --help | grep -E '^ntfy [0-9]' | cut -d ' ' -f 1,2)"
}

generator=${PEERS_GENERATOR:-}
if [[ -z $generator ]]; then
    # A benchmark enables more features of the dependencies, so separate builds would compile the library twice.
    generator=$(cd "$root" && cargo build --release --locked --bins --bench peers --target-dir target \
        --message-format json-render-diagnostics | jq -r 'select(.target.name == "peers") | .executable')
    SYNCNET_BIN=$bin
fi
setup_cluster compare 3
write_configuration compare </dev/null
describe
compare "Writes per second, 1 in flight" higher .messages_per_s "redis ntfy" publish 1 1
compare "Writes per second, 64 in flight on 16 connections" higher .messages_per_s "redis ntfy" publish 16 64
compare "Writes per second, 1,024 in flight on 64 connections" higher .messages_per_s redis publish 64 1024
compare "Deliveries per second to 1,000 readers" higher .deliveries_per_s "inspircd ntfy" fanout 1000
compare "Median latency in ms, 100 messages per second to 1,000 readers" lower .latency_ms.p50 "inspircd ntfy" fanout 1000 100
compare "Memory in KiB per idle connection, of 5,000" lower '[.servers[].bytes_per_connection // 0] | max / 1024' "inspircd ntfy" idle 5000
