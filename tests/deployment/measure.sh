# shellcheck shell=bash
#
# Measures writes, terms and the duration of commands, for link_drills.sh.

# shellcheck source=tests/deployment/checks.sh
source "$(dirname "${BASH_SOURCE[0]}")/checks.sh"
# shellcheck source=tests/deployment/etcd.sh
source "$(dirname "${BASH_SOURCE[0]}")/etcd.sh"

systems=(syncnet)
# The seconds between a response and the next write.
writer_pause=0.1
declare -gA writers=() first_term=()

compare_with_etcd() {
    start_etcd
    systems=(syncnet etcd)
}

figure() {
    report "figure: $*"
}

# ratio A B: prints A/B with one decimal.
ratio() {
    awk -v a="$1" -v b="$2" 'BEGIN { printf "%.1f", a / b }'
}

# syncnet_request HOST PATH [CURL_ARGUMENT...]
syncnet_request() {
    local_curl "$1" --oauth2-bearer "$(</run/write.token)" "${@:3}" "http://127.0.0.1:443/$2"
}

# metric HOST NAME
metric() {
    local_curl "$1" --oauth2-bearer "$(</run/read.token)" http://127.0.0.1:443/metrics | sed -n "s/^syncnet_$2 //p" | grep .
}

# metric_reaches HOST NAME VALUE
metric_reaches() {
    local value
    value=$(metric "$1" "$2") && ((value >= $3))
}

syncnet_term() {
    metric "$1" term
}

# highest_term SYSTEM
highest_term() {
    local host
    for host in "${servers[@]}"; do
        "$1_term" "$host" 2>/dev/null || true
    done | sort -n | tail -n 1 | grep .
}

# start_writers HOST...: writes to each system at these hosts, until stop_writers.
start_writers() {
    local system host
    writers=()
    for system in "${systems[@]}"; do
        first_term[$system]=$(highest_term "$system")
        for host; do
            put "$host" /srv/writing </dev/null
            on "$host" python3 - "$system" /srv/writing "$(</run/write.token)" "$writer_pause" \
                <"$parts/writer.py" >"/run/$system-$host.writes" 2>&1 &
            writers[$system-$host]=$!
        done
    done
}

# stop_writers TERMS_MAX: prints the figures, and checks SyncNet's posts and the number of its new terms.
stop_writers() {
    local system host status terms
    rm /run/hosts/*/root/srv/writing
    for system in "${systems[@]}"; do
        for host in "${servers[@]}"; do
            [[ -v writers[$system-$host] ]] || continue
            status=0
            wait "${writers[$system-$host]}" || status=$?
            figure "$system at $host: $(<"/run/$system-$host.writes")"
            [[ $system == etcd ]] || verify "every post at $host succeeds" test "$status" = 0
        done
        terms=$(highest_term "$system")
        terms=$((terms - ${first_term[$system]}))
        figure "$system: $terms new terms"
        [[ $system == etcd ]] || verify "the term rises by at most $1" test "$terms" -le "$1"
    done
}

# verify_writes SECONDS TERMS_MAX HOST...
verify_writes() {
    start_writers "${@:3}"
    sleep "$1"
    stop_writers "$2"
}

# median_latency SYSTEM HOST: prints the milliseconds that its last writer measured.
median_latency() {
    sed -nE 's/.*median ([0-9]+) ms.*/\1/p' "/run/$1-$2.writes"
}

# timed SECONDS DESCRIPTION HOST COMMAND: checks that a command succeeds, and sets `took` to its milliseconds, or to
# nothing if it fails. SECONDS only ends a command that hangs. The host measures, because entering it takes time too.
timed() {
    local output
    took=''
    if output=$(on "$3" "TIMEFORMAT=' %3R'; time timeout --verbose $1 $4" 2>&1 </dev/null); then
        took=${output##* }
        took=$((10#${took/./}))
        figure "$2: $took ms"
    else
        report_failure "$2" "$(tail -n 12 <<<"$output")"
    fi
}
