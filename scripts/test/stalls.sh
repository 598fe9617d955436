#!/usr/bin/env bash
#
# Runs tests with servers that stall, to find tests which assume that no server lags. Requires strace, which delays the
# servers' system calls.
#
#   scripts/test/stalls.sh [--slow-disk SERVER] COMMAND...
#   scripts/test/stalls.sh cargo test --test system terminal::
#   scripts/test/stalls.sh --slow-disk server1 scripts/page.sh
#
# By default, each server stalls in some of its event loop iterations and syncs, for 20 to 150 ms. The length and the
# frequency are drawn when it starts, and printed to its log. With --slow-disk, every sync of one server takes 100 ms
# longer instead.

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")

# The tests start each server through this script.
if [[ ${SYNCNET_SERVER_WRAPPER:-} == "$script" ]]; then
    syncs=fsync,fdatasync
    polls='?epoll_wait,epoll_pwait'
    if [[ -z $SYNCNET_SLOW_DISK ]]; then
        stalls=(
            "--inject=$syncs:delay_enter=$((20 + RANDOM % 131))ms:when=$((1 + RANDOM % 10))+$((5 + RANDOM % 20))"
            "--inject=$polls:delay_exit=$((20 + RANDOM % 131))ms:when=$((1 + RANDOM % 50))+$((30 + RANDOM % 100))"
        )
    elif [[ " $* " == *" --server-id $SYNCNET_SLOW_DISK "* ]]; then
        stalls=("--inject=$syncs:delay_enter=100ms")
    else
        exec "$@"
    fi
    echo "stalls: ${stalls[*]}" >&2
    # With --daemonize, the server keeps this process ID, so the tests can signal it. strace exits when the server does.
    exec strace --daemonize --follow-forks --seccomp-bpf -qq -o /dev/null --trace="$syncs,$polls" "${stalls[@]}" "$@"
fi

slow_disk=
case ${1:-} in
--slow-disk)
    slow_disk=${2:?--slow-disk requires a server ID}
    shift 2
    ;;
-h | --help) exec sed -n '3,/^$/s/^# \{0,1\}//p' "$script" ;;
esac
if [[ ${1:--} == -* ]]; then
    echo "usage: scripts/test/stalls.sh [--slow-disk SERVER] COMMAND..." >&2
    exit 2
fi
if ! strace -o /dev/null true; then
    echo "cannot inject stalls: strace is not installed or not permitted" >&2
    exit 77
fi
SYNCNET_SERVER_WRAPPER=$script SYNCNET_SLOW_DISK=$slow_disk exec "$@"
