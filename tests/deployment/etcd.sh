# shellcheck shell=bash
#
# An etcd cluster on the servers' hosts, for comparison: default timing with pre-vote, without TLS or accounts.

# shellcheck source=tests/deployment/layout.sh
source "$(dirname "${BASH_SOURCE[0]}")/layout.sh"

# etcd_request HOST PATH JSON
etcd_request() {
    local_curl "$1" --data "$3" "http://127.0.0.1:2379/v3/$2"
}

# etcd_status HOST JQ_FILTER
etcd_status() {
    etcd_request "$1" maintenance/status '{}' | jq --exit-status --raw-output "$2"
}

etcd_term() {
    etcd_status "$1" .raftTerm
}

# move_etcd_leader HOST: only the leader accepts the request.
move_etcd_leader() {
    local host id
    id=$(etcd_status "$1" .header.member_id) || return
    for host in "${servers[@]}"; do
        etcd_request "$host" maintenance/transfer-leadership "{\"targetID\": \"$id\"}" || true
    done
    etcd_status "$1" '.leader == .header.member_id'
}

# Starts an empty cluster, whose leader is at the same site as SyncNet's.
start_etcd() {
    local host members=''
    for host in "${servers[@]}"; do
        members+=,$host=http://${address[$host]}:2380
    done
    for host in "${servers[@]}"; do
        on "$host" sudo systemd-run --quiet --collect --unit drill-etcd -p RuntimeDirectory=etcd -p KillSignal=SIGKILL \
            etcd --name "$host" --data-dir /run/etcd/data --pre-vote --initial-cluster "${members#,}" \
            --{listen,initial-advertise}-peer-urls="http://${address[$host]}:2380"
    done
    eventually move_etcd_leader chat3
}
