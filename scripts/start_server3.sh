#!/usr/bin/env bash
# Runs server3 in the foreground until Ctrl-C. Options are passed to syncnetd.
exec "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/start_server.sh" server3 "$@"
