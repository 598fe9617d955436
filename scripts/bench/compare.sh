#!/usr/bin/env bash
#
# Compares SyncNet with Redis, InspIRCd and ntfy on this machine.
#
#   scripts/bench/compare.sh [--runs N] [--seconds N]
#
# Runs each workload on one system after the other, each time on new servers, and prints the medians of several runs
# (default: 5, of 20 seconds each), their ratios, and each system's version and durability. SyncNet runs as a closed TLS
# cluster with an account, and as an open one. These variables change the run:
#
#   ONLY=TEXT          selects the workloads whose titles contain TEXT
#   SYSTEMS="redis"    selects the other systems
#   EARLIER=DIRECTORY  adds the syncnetd in that directory, such as the one of a release
#   CHART=FILE         writes the results as an SVG chart
#   SYNCNET_BIN, PEERS_GENERATOR
#                      name prebuilt programs: the directory of SyncNet's, and the load generator of benches/peers
#
# Requires jq, redis-server and inspircd (apt install jq redis-server inspircd), and ntfy or micromamba.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

runs=5 seconds=20
parse_counts 'runs seconds' "$@"
systems=" ${SYSTEMS-redis inspircd ntfy} "
PATH+=:/usr/sbin:$root/target/foreign/ntfy/bin
[[ $systems != *' ntfy '* ]] || command -v ntfy >/dev/null || "$root/scripts/test/install_ntfy.sh" || true
# SYSTEMS may name syncnet, which always runs and need not be installed.
for program in jq ${systems//syncnet/}; do
    command -v "${program/redis/redis-server}" >/dev/null ||
        { echo "$program is not installed; see the top of scripts/bench/compare.sh" >&2; exit 2; }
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

# Each start function sets `port` to the server that takes the readers. A system whose name ends in -tls sets `tls`.
start_syncnet() {
    if [[ -n $tls ]]; then
        write_closed_configuration compare </dev/null
        start_closed
    else
        write_configuration compare </dev/null
        start_all
    fi
    await_preferred_leader
    port=$((base + 3))
}

start_earlier() { daemon=$EARLIER/syncnetd start_syncnet; }

start_redis() {
    local n replica=() listen=(--port) client=() deadline=$((SECONDS + 30))
    port=$((base + 4))
    if [[ -n $tls ]]; then
        listen=(--tls-cert-file "$work/tls/server.crt" --tls-key-file "$work/tls/server.key" --tls-ca-cert-file "$work/tls/ca.crt"
            --tls-auth-clients no --tls-replication yes --port 0 --tls-port)
        client=(--tls --cacert "$work/tls/ca.crt")
    fi
    for n in 0 1 2; do
        mkdir "$work/redis$n"
        spawn "redis$n" $((port + n)) redis-server --bind 127.0.0.1 "${listen[@]}" $((port + n)) --dir "$work/redis$n" --save '' \
            --appendonly yes --appendfsync always --auto-aof-rewrite-percentage 0 --repl-diskless-sync-delay 0 "${replica[@]}"
        replica=(--replicaof 127.0.0.1 "$port")
    done
    until [[ $(printf 'SET ready 1\nWAIT 2 200\n' | redis-cli "${client[@]}" -p "$port" | tail -n 1) == 2 ]]; do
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

# load SYSTEM WORKLOAD NUMBER…: prints the JSON report of one run. SyncNet's writers are spread over its servers.
load() {
    local one=(-s "127.0.0.1:$port") theirs=("$generator" "${1/inspircd/irc}" "127.0.0.1:$port" "$2")
    [[ -z $tls ]] || local -x PEERS_CA=$work/tls/ca.crt
    case ${1/earlier/syncnet}:$2 in
    syncnet:publish) bench publish --connections "$3" --in-flight "$4" --seconds "$seconds" ;;
    syncnet:fanout) bench fanout "${one[@]}" --readers "$3" --seconds "$seconds" ${4:+--rate "$4"} ;;
    syncnet:idle) bench idle "${one[@]}" --connections "$3" --seconds 1 ;;
    *:publish) "${theirs[@]}" "$3" "$4" "$seconds" ;;
    *:fanout) "${theirs[@]}" "$3" "$seconds" "${@:4}" ;;
    *:idle) "${theirs[@]}" "$3" "${pid_of[$1]}" ;;
    esac
}

# measure TITLE PEERS WORKLOAD NUMBER…: collects the reports of the systems in `selected`, unless ONLY excludes the title.
measure() {
    local run system tls
    title=$1 selected=()
    [[ $title == *"${ONLY:-}"* ]] || return 0
    selected=(syncnet-tls syncnet ${EARLIER:+earlier-tls earlier})
    for system in $2; do
        [[ $systems != *" ${system%-tls} "* ]] || selected+=("$system")
    done
    rm -f "$work"/reports.*
    for ((run = 0; run < runs; run++)); do
        for system in "${selected[@]}"; do
            tls=${system#"${system%-tls}"}
            "start_${system%-tls}"
            # The first clients load a program's code into memory, which is no cost per connection.
            [[ $3 != idle ]] || load "${system%-tls}" idle 10 >>"$work/load.log" 2>&1 || die "$title: $system failed"
            load "${system%-tls}" "${@:3}" 2>>"$work/load.log" >>"$work/reports.$system" || die "$title: $system failed"
            discard_servers
        done
    done
}

# show METRIC higher|lower JQ_FILTER: prints a metric of the last workload, of which a higher or a lower value is better. A
# ratio compares a system with the SyncNet cluster that has the same use of TLS.
show() {
    local system
    ((${#selected[@]} > 0)) || return 0
    printf '\n%s: %s\n' "$title" "$1"
    for system in "${selected[@]}"; do
        jq -e "$3" "$work/reports.$system" >"$work/results.$system" || die "$title: $system did not report $1"
        sort -g "$work/results.$system" | awk -v id="$system" -v name="${label[$system]}" -v title="$title: $1" -v better="$2" \
            -v median="$(median "results.$system")" -v ours="$(median "results.syncnet${system#"${system%-tls}"}")" \
            -v table="$work/table" '
            function short(x) { return sprintf(x < 100 ? "%.2f" : "%.0f", x) }
            NR == 1 { lowest = $1 }
            END {
                printf "  %-20s %9s  (%s to %s)", name, short(median), short(lowest), short($1)
                if (id !~ /^syncnet/) printf ", ratio %.2f", (better == "higher" ? ours / median : median / ours)
                print ""
                if (id !~ /^earlier/) printf "%s\t%s\t%s\t%s\t%s\t%s\n", title, better, name, median, lowest, $1 >>table
            }'
    done
}

# writes TITLE PEERS CONNECTIONS IN_FLIGHT
writes() {
    measure "$1" "$2" publish "$3" "$4"
    show "writes per second" higher .messages_per_s
    show "p99 in ms" lower .latency_ms.p99
}

describe() {
    printf '%s CPUs (%s), Linux %s. Medians of %s runs of %s s, with 128-byte messages.\nA ratio above 1 favors SyncNet.\n\n' "$(nproc)" \
        "$(sed -n '/^model name/{s/.*: //p;q}' /proc/cpuinfo)" "$(uname -r)" "$runs" "$seconds"
    printf '%s\n  3 servers. A message is synced to disk on 2 before it is acknowledged or delivered.\n' "$("$bin/syncnetd" --version)"
    [[ -z ${EARLIER:-} ]] || printf 'Earlier: %s\n' "$("$EARLIER/syncnetd" --version)"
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
export XDG_CONFIG_HOME=$work/home XDG_STATE_HOME=$work/home
# Redis uses this certificate too.
write_closed_configuration compare </dev/null
declare -A label=([syncnet-tls]="SyncNet, closed TLS" [syncnet]="SyncNet, open" [earlier-tls]="Earlier, closed TLS"
    [earlier]="Earlier, open" [redis-tls]="Redis, TLS" [redis]=Redis [inspircd]=InspIRCd [ntfy]=ntfy)
describe
writes "1 in flight" "redis-tls redis ntfy" 1 1
writes "64 in flight" "redis-tls redis ntfy" 16 64
writes "1,024 in flight" "redis-tls redis" 64 1024
measure "1,000 readers" "inspircd ntfy" fanout 1000
show "deliveries per second" higher .deliveries_per_s
measure "5,000 idle connections" "inspircd ntfy" idle 5000
show "KiB each" lower '[.servers[].bytes_per_connection // 0] | max / 1024'
measure "100 messages/s to 1,000 readers" "inspircd ntfy" fanout 1000 100
show "median in ms" lower .latency_ms.p50
show "p99 in ms" lower .latency_ms.p99
[[ -z ${CHART:-} ]] || awk -f "$root/scripts/bench/compare_chart.awk" "$work/table" >"$CHART"
