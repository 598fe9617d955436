# shellcheck shell=bash
#
# Drills on slow and faulty links. A failed post or connection, or a needless election, fails a drill. Times depend on
# the machine, so they are only printed. Each drill starts with chat3 as the leader.

# shellcheck source=tests/deployment/faults.sh
source "$(dirname "${BASH_SOURCE[0]}")/faults.sh"
# shellcheck source=tests/deployment/measure.sh
source "$(dirname "${BASH_SOURCE[0]}")/measure.sh"

# The seconds that servers get to adapt to a longer round trip, in the drills of a steady state.
settling_time=10
transfer_bytes=50000000
uplink_kbits=10000

end_link_drill() {
    local host
    reset_links
    rm -f /run/hosts/*/root/srv/writing
    for host in "${servers[@]}" db1; do
        on "$host" "sudo systemctl stop 'drill-*'"
    done
}

# Restarts the servers, so that they forget the round trips and failures of earlier drills.
begin_link_drill() {
    local host
    trap end_link_drill EXIT
    restart_all_servers
    await_leader
    [[ -s /run/write.token ]] || on chat1 syncnet token new --scope write links >/run/write.token 2>/dev/null
    for host in "${servers[@]}"; do
        eventually syncnet_request "$host" links --data 'a drill begins'
    done
    expect chat3 'ss --tcp --info state established dst 10.1.0.1' '* cubic *'
}

await_leader() {
    eventually on chat1 sudo syncnetctl status
    eventually metric_reaches chat3 leader 1
}

# link_to_servers HOST SETTING...: leaves the link to the name servers as it is.
link_to_servers() {
    local host
    for host in "${servers[@]}"; do
        [[ $host == "$1" ]] || link "$1" "$host" "${@:2}" >/dev/null
    done
}

# Prints the start of a curl command for a host.
curl_command() {
    echo "curl --fail --silent --show-error --oauth2-bearer $(</run/write.token)"
}

# --- Clients

drill_round_trips() {
    local host system round_trip=300
    begin_link_drill
    compare_with_etcd
    for host in chat1 chat2 laptop; do
        link_to_servers "$host" delay=$((round_trip / 2))
    done
    link laptop provider delay=0 >/dev/null
    sleep "$settling_time"
    # One host at a time, so that a write never waits for another.
    for host in chat3 chat1; do
        verify_writes 8 0 "$host"
        for system in "${systems[@]}"; do
            figure "$system at $host: $(ratio "$(median_latency "$system" "$host")" "$round_trip") round trips"
        done
        timed 70 "send at $host" laptop "syncnet send --only -s $host.example.org links hello"
        [[ -z $took ]] || figure "send at $host: $(ratio "$took" "$round_trip") round trips"
    done
}

# verify_commands DESCRIPTION SETTING...
verify_commands() {
    link_to_servers laptop "${@:2}"
    timed 70 "curl $1" laptop "$(curl_command) --data hello https://chat1.example.org/links"
    timed 70 "send $1" laptop 'syncnet send links hello'
    timed 70 "login $1" laptop \
        "env SYNCNET_PASSWORD='$password' HOME=\$(mktemp -d) syncnet login bob -s chat.example.org --tls system"
    timed 70 "status $1" laptop 'syncnetctl status'
}

drill_slow_client() {
    begin_link_drill
    verify_commands 'at 600 ms with 1% loss' delay=300 loss=1
    # Worse links would only add minutes of timeouts.
    ((failures == 0)) || return 0
    verify_commands 'at 1,500 ms' delay=750 loss=0
    verify_commands 'at 300 ms with stalls' delay=150 stall=2000 period=3500
    verify_commands 'at 1,500 ms with stalls' delay=750
}

# upload BYTES: posts a file at the leader, whose host keeps it as `upload.bin` and the response as `upload.json`.
upload() {
    on chat3 "head -c $1 /dev/urandom >upload.bin"
    timed 240 "upload of $(($1 / 1000)) kB" chat3 \
        "$(curl_command) -T upload.bin -H 'Filename: upload.bin' -o upload.json https://chat3.example.org/uploads"
}

# Keeps the files out of a later catch-up.
delete_uploads() {
    reset_links
    await_leader
    on chat1 sudo syncnetctl room delete uploads >/dev/null
}

# verify_download BYTES DESCRIPTION SETTING...
verify_download() {
    local url curl_took
    reset_links
    upload "$1"
    url=$(on chat3 cat upload.json | jq --raw-output .attachment.url)
    link_to_servers laptop "${@:3}"
    on laptop rm -rf downloads
    timed 120 "curl $2" laptop "$(curl_command) -o /dev/null https://chat3.example.org/${url#*//*/}"
    curl_took=$took
    timed 120 "syncnet $2" laptop 'syncnet tail -s chat3.example.org --no-follow --last 1 --download downloads uploads'
    [[ -n $took && -n $curl_took ]] || return 0
    figure "syncnet $2: $(ratio "$took" "$curl_took") times curl's time"
    verify 'the file is intact' cmp /run/hosts/chat3/root/home/admin/upload.bin /run/hosts/laptop/root/home/admin/downloads/*
}

drill_download() {
    begin_link_drill
    verify_download 600000 'at 250 kbit/s' delay=100 rate=250 queue=2000
    verify_download 20000000 'at 150 ms' delay=75
    delete_uploads
}

# The operator's commands run on chat1 and on the laptop, which are far from the others.
drill_distant_operator() {
    local since bytes
    begin_link_drill
    upload 20000000
    on chat1 'head -c 7500000 /dev/urandom | base64 -w 10000 | syncnet send uploads'
    link_to_servers chat1 delay=150
    sleep "$settling_time"
    on chat1 sudo rm -rf /srv/far
    timed 200 'backup at 300 ms' chat1 'sudo syncnetctl backup create -s chat3.example.org /srv/far'
    bytes=$(du --summarize --bytes /run/hosts/chat1/root/srv/far | cut -f 1)
    [[ -z $took ]] || figure "backup of $((bytes / 1000000)) MB: $((bytes / took)) kB/s"
    verify 'the backup is intact' on chat1 sudo syncnetctl backup verify /srv/far
    delete_uploads

    link_to_servers laptop delay=600
    on laptop 'timeout 45 syncnetctl watch' >/run/watch.out &
    eventually grep HEALTHY /run/watch.out
    sleep "$((RANDOM % 5)).$((RANDOM % 10))"
    since=$(now)
    freeze chat2
    verify_within 30 "$since" 'watch at 1,200 ms shows a hung server' grep DEGRADED /run/watch.out
    thaw chat2
    wait $! || true
}

# --- One site is down

# two_sites_left SETTING...
two_sites_left() {
    begin_link_drill
    compare_with_etcd
    disconnect chat2 all
    link chat1 chat3 "$@" >/dev/null
    sleep "$settling_time"
}

drill_far_sites() {
    two_sites_left delay=450
    verify_writes 30 0 chat1 chat3
    on chat3 sudo systemctl restart syncnetd
    verify_within 60 "$(now)" 'a restarted server takes a post' syncnet_request chat3 links --data hello
}

drill_lossy_sites() {
    two_sites_left delay=145 jitter=10 loss=1
    verify_writes 70 0 chat1 chat3
}

# --- Transfers between servers

limit_uplink() {
    link_to_servers chat3 delay=20 rate="$uplink_kbits" queue=1000 shared=1
}

# report_link_use MILLISECONDS
report_link_use() {
    figure "the transfer used $((transfer_bytes * 8 * 100 / uplink_kbits / $1))% of the link"
}

drill_upload() {
    begin_link_drill
    limit_uplink
    disconnect chat2 all
    start_writers chat1 chat3
    upload "$transfer_bytes"
    stop_writers 0
    [[ -z $took ]] || report_link_use "$took"
    delete_uploads
}

drill_catch_up() {
    local index since
    begin_link_drill
    # The log keeps these messages, so a second run must not add more.
    [[ -e /run/log-filled ]] || on chat1 "head -c $((transfer_bytes * 3 / 4)) /dev/urandom | base64 -w 10000 | syncnet send backlog"
    touch /run/log-filled
    await_leader
    index=$(metric chat3 log_commit_index)
    on chat2 'sudo systemctl stop syncnetd && sudo rm -r /var/lib/syncnet/server2'
    limit_uplink
    start_writers chat1 chat3
    since=$(now)
    on chat2 sudo systemctl start --no-block syncnetd
    verify_within 240 "$since" 'the wiped follower catches up' metric_reaches chat2 log_applied_index "$index"
    ((failures > 0)) || report_link_use $(($(now) - since))
    stop_writers 0
}

# --- The preferred leader has the worst links

drill_flapping_leader() {
    begin_link_drill
    compare_with_etcd
    start_writers chat1 chat2
    link_to_servers chat3 cut=2000 period=6000
    sleep 60
    stop_writers 4
}

drill_far_leader() {
    # Frequent posts would keep chat3 behind, so that no transfer to it could start an election.
    local writer_pause=3
    begin_link_drill
    compare_with_etcd
    start_writers chat1 chat2
    link_to_servers chat3 delay=300 up=0
    sleep 3
    reconnect_all
    sleep 45
    stop_writers 4
}

# The long post may fail, as it does with etcd.
drill_mtu_black_hole() {
    local text since etcd result=succeeded
    begin_link_drill
    compare_with_etcd
    text=$(head -c 2250 /dev/urandom | base64 -w 0)
    link_to_servers chat3 mtu=1420
    etcd_request chat1 kv/put "{\"key\": \"a2V5\", \"value\": \"$text\"}" &>/dev/null &
    etcd=$!
    since=$(now)
    syncnet_request chat1 links --data "$text" &>/dev/null || result=failed
    figure "syncnet: the long post $result after $(($(now) - since)) ms"
    verify 'the next short post succeeds' syncnet_request chat1 links --data hello
    ((failures > 0)) || figure "syncnet: a short post succeeded $(($(now) - since)) ms after the long one began"
    wait "$etcd" && result=succeeded || result=failed
    figure "etcd: the long write $result"
    verify_writes 20 4 chat1
    verify 'syncnetctl status names the cause' prints chat1 'sudo syncnetctl status' MTU
}

# --- Clients spread out again

# Prints the number of db1's connections to each server.
client_spread() {
    local host
    for host in "${servers[@]}"; do
        ss --net db1 --no-header --tcp state established dst "${address[$host]}:8000" | wc -l
    done | paste -sd /
}

has_spread() {
    client_spread | tee /dev/stderr | grep -x "$1"
}

# readers_printed COUNT: checks that each reader has printed that many posts.
readers_printed() {
    ! grep -c 'a short message' /run/hosts/db1/root/srv/reader-*.out | grep -v ":$1\$"
}

drill_spread() {
    local host reader first_choices=(chat1 chat2 chat2 chat3)
    begin_link_drill
    for reader in {1..24}; do
        echo "syncnet tail --tls system -s ${first_choices[reader % 4]}.example.org --last 1 links >/srv/reader-$reader.out &"
    done | put db1 /srv/readers.sh
    on db1 "sudo systemd-run --quiet --remain-after-exit --unit drill-readers -E HOME=/root \
        -E SYNCNET_TOKEN=$(</run/read.token) sh /srv/readers.sh"
    for reader in {1..24}; do
        eventually test -s "/run/hosts/db1/root/srv/reader-$reader.out"
    done
    figure "clients at first: $(client_spread)"
    for host in "${servers[@]}"; do
        on "$host" 'sudo systemctl stop syncnetd && sleep 2 && sudo systemctl start syncnetd'
        await_leader
    done
    figure "clients after a rolling restart: $(client_spread)"
    start_writers chat1
    # The writer looks up its server first.
    sleep 3
    silence_name_servers "${name_servers[@]}"
    verify_within 300 "$(now)" 'every client is back at its first choice' has_spread 6/12/6
    restore_name_servers
    stop_writers 0
    verify_within 10 "$(now)" 'each client has printed each post once' readers_printed "$(cut -d ' ' -f 1 /run/syncnet-chat1.writes)"
}
