#!/usr/bin/env bash
#
# Builds the reference deployment by running the commands of docs/install/three-sites.md, and runs drills on it.
#
#   sudo scripts/deployment.sh drills [DRILL...]   Run these drills, or all, on new deployments
#   sudo scripts/deployment.sh up                  Keep a deployment running until Ctrl-C or `down`
#
# While one is up:
#
#   on HOST [COMMAND...]       Run a shell command, or a shell, as a user who can use sudo
#   link A B [KEY=VALUE...]    Change or show the links between two hosts; either can be "all"
#   screenshot FILE            Save a picture of the browser
#   drill DRILL                Run one drill
#   programs DIRECTORY         Replace the programs on all hosts, and restart the servers with their data
#   call FUNCTION [ARG...]     Call a function of tests/deployment, such as `freeze chat1` or `terminal_text`
#   down                       End the deployment
#
# Hosts: chat1, chat2, chat3, laptop (terminal), desktop (Chromium), monitor (Alertmanager), db1 (cron job) and provider
# (DNS, CA and pager). They are containers with systemd, and have no route to the outside. The accounts are ann and bob,
# with the password "correct horse battery".
#
# Link settings: delay and jitter (ms, one way), loss (%), rate (kbit/s), queue (ms), mtu (bytes) and up (0 or 1). A
# host's links with shared=1 have one outgoing queue. In each period (ms), a link drops packets for `cut` ms, or holds
# them for `stall` ms. `call reset_links` undoes all changes.
#
# Environment:
#   SYNCNET_BIN          Directory with the programs [default: build them]
#   SYNCNET_PACKAGE      Debian package to install [default: create one with scripts/package.sh]
#   SYNCNET_DEPLOYMENT   Name of the instance, to run several side by side [default: default]
#
# Logs, pages and screenshots are kept in target/deployment/instances. Requires root on Debian, and installs the other
# requirements. Exits with 77 (skipped) if that is not possible.

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
# shellcheck source=tests/deployment/prerequisites.sh
source "${script%/*}/../tests/deployment/prerequisites.sh"
# shellcheck source=tests/deployment/drills.sh
source "$parts/drills.sh"
# shellcheck source=tests/deployment/link_drills.sh
source "$parts/link_drills.sh"
# shellcheck source=tests/deployment/paging_drill.sh
source "$parts/paging_drill.sh"
# shellcheck source=tests/deployment/night_drill.sh
source "$parts/night_drill.sh"
# shellcheck source=tests/deployment/offboarding_drill.sh
source "$parts/offboarding_drill.sh"
# shellcheck source=tests/deployment/sso_drill.sh
source "$parts/sso_drill.sh"
# shellcheck source=tests/deployment/tap_drill.sh
source "$parts/tap_drill.sh"
# shellcheck source=tests/deployment/pause_drill.sh
source "$parts/pause_drill.sh"
# shellcheck source=tests/deployment/runner.sh
source "$parts/runner.sh"

save_logs() {
    local host
    terminal_text >"$instance/terminal.txt" || true
    for host in "${hosts[@]}"; do
        journalctl --directory "/run/hosts/$host/root/var/log/journal" >"$instance/$host.log" || true
    done
} 2>/dev/null

# Runs as the first process of the new namespaces. All others end with it.
deploy() {
    umask 022
    prepare_namespaces
    trap save_logs EXIT
    {
        create_hosts
        start_provider
        follow_the_manual
    } >"$instance/setup.log"
    echo "$SYNCNET_ISOLATED" >"$instance/cgroup"
    echo "The deployment is up after $SECONDS s. Its logs are in $instance."
    until [[ -e /run/down ]]; do sleep 0.5; done
}

up() {
    local lock
    install_prerequisites
    mkdir -p "$instance"
    exec {lock}>"$instance.lock"
    flock --nonblock "$lock" || fail "this deployment is already up: set SYNCNET_DEPLOYMENT to start another"
    rm -f "$instance"/*
    run_isolated up
}

# enter FUNCTION [ARGUMENT...]: calls a function in the namespaces of the running deployment.
enter() {
    local cgroup pid
    is_up || fail "the deployment is not up: run scripts/deployment.sh up"
    cgroup=$(<"$instance/cgroup")
    # run_isolated has named the cgroup after the parent of `unshare`, whose child is in the namespaces.
    pid=$(pgrep --parent "$(pgrep --parent "${cgroup##*-}" --exact unshare)")
    echo "$BASHPID" >"$cgroup/cgroup.procs"
    SYNCNET_ISOLATED=$cgroup exec nsenter --target "$pid" --cgroup --mount --net --pid --wd="$PWD" "$script" call "$@"
}

# on_host HOST [COMMAND...]
on_host() {
    [[ -v address[$1] ]] || fail "unknown host $1: use one of ${hosts[*]}"
    on "$1" "${2:-TERM=${TERM:-dumb} script --quiet /dev/null}" "${@:3}"
}

# replace_programs DIRECTORY: clients that are running keep their program.
replace_programs() {
    local installed
    for installed in /run/hosts/*/root/usr/bin/syncnetd; do
        install "$1"/syncnet{,ctl,d} "${installed%/*}"
    done
    restart_all_servers
}

main() {
    case ${SYNCNET_ISOLATED:+inside:}${1:-}:$# in
    inside:up:1) deploy ;;
    inside:call:*) "${@:2}" ;;
    drills:*) run_drills "${@:2}" ;;
    up:1) up ;;
    down:1) (enter touch /run/down) && flock "$instance.lock" true ;;
    on:[2-9] | on:??*) enter on_host "${@:2}" ;;
    link:[3-9] | link:??*) enter link "${@:2}" ;;
    screenshot:2) enter browser screenshot "$(realpath "$2")" ;;
    drill:2) enter run_drill "$2" ;;
    programs:2) enter replace_programs "$(realpath "$2")" ;;
    call:[2-9] | call:??*) enter "${@:2}" ;;
    -h:1 | --help:1) sed -n '3,/^$/s/^# \{0,1\}//p' "$script" ;;
    *)
        echo "usage: scripts/deployment.sh drills|up|down|on|link|screenshot|drill|programs|call ...; see --help" >&2
        exit 2
        ;;
    esac
}

main "$@"
