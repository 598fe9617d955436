# shellcheck shell=bash
#
# Runs drills on new deployments. Most of a drill is waiting, so several deployments run side by side.

# shellcheck source=tests/deployment/prerequisites.sh
source "$(dirname "${BASH_SOURCE[0]}")/prerequisites.sh"

script=$root/scripts/deployment.sh

# The drills of a lane share a deployment, until one fails. The longest lanes come first. dns-silent starts its lane,
# so that the servers have never sent a page when DNS fails.
lanes=(
    'round-trips slow-client download far-sites lossy-sites far-leader'
    'catch-up upload flapping-leader mtu-black-hole spread distant-operator'
    'dead-server offboarding'
    'renewal expiry hung-server cut-off-server'
    'no-fault rolling-restart large-incident'
    'dns-silent dns-nxdomain dns-half-dead pauses'
    'two-sites-lost two-sites-split sso-outage'
    'one-night'
    'one-tap'
)

is_up() {
    [[ -s $instance/cgroup && -d $(<"$instance/cgroup") ]]
}

# Starts the instance in the background. Only one starts at a time, to leave processor time to the running drills.
start_instance() {
    local lock
    exec {lock}>"$cache/start.lock"
    flock "$lock"
    setpriv --pdeathsig TERM "$script" up >"$results/$SYNCNET_DEPLOYMENT.up" 2>&1 {lock}>&- &
    until is_up || ! kill -0 "$!" 2>/dev/null; do sleep 0.5; done
    exec {lock}>&-
    is_up
}

stop_instance() {
    "$script" down
    wait
}

# run_lane DRILL...: writes each drill's output to DRILL.log, and its result to DRILL.result.
run_lane() {
    local drill started result instance=/nonexistent
    for drill; do
        if ! is_up; then
            export SYNCNET_DEPLOYMENT=${results##*/}-$drill
            instance=$cache/instances/$SYNCNET_DEPLOYMENT
            start_instance || cat "$instance/setup.log" "$results/$SYNCNET_DEPLOYMENT.up" | tail -n 20 >"$results/$drill.log"
        fi
        started=$SECONDS result=ok
        "$script" drill "$drill" >>"$results/$drill.log" 2>&1 || result=FAILED
        printf '%-16s %-7s %4d s  %s\n' "$drill" "$result" $((SECONDS - started)) "${instance#"$root"/}" | tee "$results/$drill.result"
        [[ $result == ok ]] || ! is_up || stop_instance
    done
    ! is_up || stop_instance
}

# run_drills [DRILL...]
run_drills() {
    local all selected lane drill lane_drills status=0
    read -ra all <<<"${lanes[*]}"
    selected=("${@:-${all[@]}}")
    for drill in "${selected[@]}"; do
        [[ " ${all[*]} " == *" $drill "* ]] || fail "unknown drill $drill: use ${all[*]}"
    done
    install_prerequisites
    results=$cache/results/${SYNCNET_DEPLOYMENT:-drills}
    mkdir -p "$results"
    exec 9>"$results.lock"
    flock --nonblock 9 || fail "drills are already running: set SYNCNET_DEPLOYMENT to start others"
    rm -f "$results"/*
    trap 'jobs -p | xargs -r kill 2>/dev/null || true' EXIT
    for lane in "${lanes[@]}"; do
        lane_drills=()
        for drill in $lane; do
            [[ " ${selected[*]} " != *" $drill "* ]] || lane_drills+=("$drill")
        done
        run_lane "${lane_drills[@]}" &
        sleep 0.2
    done
    wait
    for drill in "${selected[@]}"; do
        sed -n "s/^[0-9:]* figure:/$drill:/p" "$results/$drill.log" || true
    done
    for drill in "${selected[@]}"; do
        grep -qs ' ok ' "$results/$drill.result" && continue
        status=1
        printf '\n--- %s\n' "$drill"
        cat "$results/$drill.log" || true
    done
    echo "The drills took $SECONDS s. Their output is in ${results#"$root"/}."
    return "$status"
}
