#!/usr/bin/env bash
#
# Compares with another release how long a wiped server needs to become a full copy of an aged cluster.
#
#   BIN=DIRECTORY scripts/bench/age.sh --keep AGED 10
#   EARLIER=DIRECTORY AGED=AGED scripts/bench/catch_up.sh [--runs N]
#
# DIRECTORY has the optimized programs of that release, which must have aged the cluster. They take turns with these programs,
# which hold the feature level. Prints the medians of several runs (default: 3). Requires jq.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

runs=3
parse_counts runs "$@"
command -v jq >/dev/null || { echo "install jq" >&2; exit 2; }
[[ -x ${EARLIER:-}/syncnetd ]] || { echo "set EARLIER to a directory with the programs of another release" >&2; exit 2; }
[[ -f ${AGED:-}/samples.json ]] || { echo "set AGED to a directory that age.sh --keep has filled" >&2; exit 2; }

# await FILTER: waits until a jq filter holds for the status, also if the cluster is degraded.
await() {
    local deadline=$((SECONDS + 7200))
    until { status 2>/dev/null || true; } | jq -en "input | $1" >/dev/null 2>&1; do
        ((SECONDS < deadline)) || die "timed out waiting for $1"
        sleep 0.25
    done
}

# measure NAME DIRECTORY: appends to the files NAME.log_ms, NAME.all_ms and NAME.memory.
measure() {
    local began daemon=$2/syncnetd
    start_all
    await '.servers | length == 3 and all(.files.missing == 0)'
    await_preferred_leader
    kill_server server1
    rm -rf "$work/server1"
    sync -f "$work"
    began=$(now)
    start server1
    # A server answers this read only once it has applied everything that was committed.
    until "$bin/syncnet" tail --only -s "127.0.0.1:$((base + 1))" --no-follow --last 1 public-0 >/dev/null 2>&1; do sleep 0.02; done
    echo $((($(now) - began) / 1000)) >>"$work/$1.log_ms"
    await 'all(.servers[]; .files.missing == 0)'
    echo $((($(now) - began) / 1000)) >>"$work/$1.all_ms"
    awk '$1 == "VmHWM:" { print int($2 / 1024) }' "/proc/${pid_of[server1]}/status" >>"$work/$1.memory"
    await_preferred_leader
    export SYNCNETD_MAX_LEVEL=${SYNCNETD_MAX_LEVEL:-$(status | jq '.servers[0].feature_level')}
    kill_all
}

# compare FIGURE TITLE
compare() {
    printf '%-36s %10.0f %10.0f\n' "$2" "$(median "current.$1")" "$(median "earlier.$1")"
}

# The log has the servers' addresses.
# shellcheck disable=SC2317  # called by setup_cluster
choose_ports() { base=$(<"$AGED/base-port"); }
setup_cluster catch-up 3
rmdir "$work"
keep=yes work=$(readlink -f "$AGED")
export XDG_CONFIG_HOME=$work/home XDG_STATE_HOME=$work/home
rm -f "$work"/{current,earlier}.*

for ((run = 0; run < runs; run++)); do
    measure earlier "$EARLIER"
    measure current "$bin"
done

printf '%-36s %10s %10s\n' '' current earlier
compare log_ms 'Until it has the log, ms'
compare all_ms 'Until it also has the files, ms'
compare memory 'Its peak memory, MiB'
