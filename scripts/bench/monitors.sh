#!/usr/bin/env bash
#
# Measures what job monitors cost, on a temporary cluster of three servers on this machine.
#
#   scripts/bench/monitors.sh [--monitors N] [--runs N]
#
# Each monitor (default: 1,000) is pinged once a minute with an account token, on a new connection to each server in turn.
# A minute of pings alternates with an idle one (default: 3 of each). Prints the medians of each server's processor time
# and of the log's growth. Reports if a server needs 2% of a core or more, and fails if an alert opens.
# Requires curl and jq.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

monitors=1000 runs=3
parse_counts 'monitors runs' "$@"

url() { echo "http://127.0.0.1:$((base + 10 + $1))"; }

# Prints the time in microseconds, the bytes of records in the first server's log, and each server's processor time in
# nanoseconds.
sample() {
    printf '%s %s' "$(now)" "$(cat "$work"/server1/log/*.seg | perl -0777 -ne 's/\0+\z//; print length')"
    processor_times
}

# measure NAME COMMAND…: appends the log's growth in bytes per minute, and each server's percentage of a core, to NAME.
measure() {
    local before
    before=$(sample)
    "${@:2}"
    echo "$before $(sample)" | awk '{
        printf "%.0f", ($7 - $2) * 6e7 / ($6 - $1)
        for (n = 3; n <= 5; n++) printf " %.2f", ($(n + 5) - $n) / 10 / ($6 - $1)
        print ""
    }' >>"$work/$1"
}

# ping_some CLIENT: pings every fifth monitor. The clients start one after the other, so that the pings are evenly spaced.
ping_some() {
    local n
    sleep "$(awk "BEGIN { print $1 * 60 / $monitors }")"
    for ((n = $1; n < monitors; n += 5)); do
        echo "url = \"$(url $((n % 3 + 1)))/api/v1/ping/jobs/job-$n?every=1m&grace=2m\""
    done | curl -fsS --fail-early --rate "$((monitors * 12))/h" -H 'Connection: close' -H "Authorization: Bearer $token" -K - >/dev/null
}

ping_all() {
    local client pid
    background_pids=()
    for client in 0 1 2 3 4; do
        ping_some $client &
        background_pids+=($!)
    done
    for pid in "${background_pids[@]}"; do wait "$pid" || die "a ping failed"; done
    background_pids=()
}

setup_cluster monitors 3
write_configuration monitors </dev/null
start_all
await_preferred_leader
export HOME=$work XDG_STATE_HOME=$work XDG_CONFIG_HOME=$work
SYNCNET_PASSWORD='correct horse' "$bin/syncnet" login --new ann >/dev/null 2>&1
"$bin/syncnet" send jobs 'Jobs report here' 2>/dev/null
token=$("$bin/syncnet" token new --scope post --room jobs cron 2>/dev/null)

for ((run = 0; run < runs; run++)); do
    measure idle sleep 60
    measure pings ping_all
done

printf '%-8s %20s %9s %9s %9s\n' '' 'Log bytes per minute' "${ids[@]}"
for name in idle pings; do
    printf '%-8s %20.0f %8.2f%% %8.2f%% %8.2f%%\n' $name "$(median $name)" "$(median $name 2)" "$(median $name 3)" "$(median $name 4)"
done
for n in 1 2 3; do
    awk -v used="$(median pings $((n + 1)))" 'BEGIN { exit used >= 2 }' || miss "server$n needs 2% of a core or more"
done
curl -fsS "$(url 1)/api/v1/alerts" | jq -e '.alerts == []' >/dev/null || fail "a punctual job has an alert"
finish
