#!/usr/bin/env bash
#
# Measures what on-call rotations cost an idle cluster of three servers on this machine.
#
#   scripts/bench/rotations.sh [--rotations N] [--runs N] [--seconds N]
#
# An idle period (default: 30 seconds) with a rotation in every room (default: 1,000) alternates with one without any
# (default: 5 of each). Prints the median and the range of each server's share of a core. Reports if a server's median with
# rotations is more than a tenth above that without. Requires curl and jq.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

rotations=1000 runs=5 seconds=30
parse_counts 'rotations runs seconds' "$@"

# each_room PATH CURL_OPTION...: sends a request for every room, whose name replaces ROOM.
each_room() {
    curl -fsS --fail-early -H "Authorization: Bearer $token" "${@:2}" "http://127.0.0.1:$((base + 11))/${1/ROOM/team[1-$rotations]}"
}

# measure NAME: appends each server's percentage of a core to NAME.
measure() {
    local before
    # The changes are still being indexed.
    sleep 5
    before="$(now)$(processor_times)"
    sleep "$seconds"
    echo "$before $(now)$(processor_times)" |
        awk '{ for (n = 2; n <= 4; n++) printf "%.3f ", ($(n + 4) - $n) / 10 / ($5 - $1); print "" }' >>"$work/$1"
}

setup_cluster rotations 3
write_configuration rotations </dev/null
start_all
await_preferred_leader
for name in bob ann; do
    export HOME=$work/$name XDG_STATE_HOME=$work/$name XDG_CONFIG_HOME=$work/$name
    SYNCNET_PASSWORD='correct horse' "$bin/syncnet" login --new $name >"$work/login.log" 2>&1 || die "cannot create $name"
done
token=$("$bin/syncnet" token new --scope all bench 2>/dev/null)
each_room ROOM -d 'Alerts go here' >/dev/null
# No handover falls into the measurement.
plan="{\"users\": [\"ann\", \"bob\"], \"schedule\": \"daily $(TZ=Europe/Berlin date +%H:%M)\", \"tz\": \"Europe/Berlin\"}"

for ((run = 0; run < runs; run++)); do
    measure without
    each_room api/v1/oncall/ROOM/rotation -X PUT -d "$plan" >/dev/null
    measure with
    each_room api/v1/oncall/ROOM | jq -se "map(select(.rotation and .on_call == [\"ann\"])) | length == $rotations" >/dev/null ||
        fail "a rotation has put no one on call"
    each_room api/v1/oncall/ROOM/rotation -X DELETE >/dev/null
done

printf '%-8s %26s %26s\n' '' 'Without rotations' "With $rotations"
for n in 1 2 3; do
    printf '%-8s' "server$n"
    for name in without with; do
        printf ' %26s' "$(median $name $n)% ($(cut -d ' ' -f $n "$work/$name" | sort -g | sed -n '1p;$p' | paste -sd -))"
    done
    echo
    awk "BEGIN { exit $(median with $n) > 1.1 * $(median without $n) }" || miss "rotations cost server$n more than a tenth"
done
finish
