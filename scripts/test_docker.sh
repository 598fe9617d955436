#!/usr/bin/env bash
#
# Usage: scripts/test_docker.sh
#
# Builds the image and tests it: the Compose cluster while each container is killed, a single container without a
# configuration, and one container per host, including a takeover.
#
# Requires root, Docker, curl, python3 and the ports of compose.yaml. To leave this machine's engine and ports alone, run
# scripts/test/private_docker.sh scripts/test_docker.sh. SYNCNET_BUILDER replaces the Dockerfile's builder image.

set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."

if (($# > 0)); then
    echo "usage: scripts/test_docker.sh" >&2
    exit 2
fi

name=syncnet-test-$$
export COMPOSE_PROJECT_NAME=$name
work=$(mktemp -d)
# Keep the clients away from this user's settings and keys.
export PATH=$work/bin:$PATH XDG_CONFIG_HOME=$work/config XDG_STATE_HOME=$work/state SYNCNET_USER=tester
unset SYNCNET_SERVERS SYNCNET_TLS SYNCNET_TOKEN SYNCNET_KEY_FILE
echo 'correct horse battery' >"$work/password"

clean_up() {
    local status=$?
    touch "$work/stop"
    ((status == 0)) || docker compose logs --tail 20 || true
    docker compose down --volumes --timeout 1 >/dev/null 2>&1 || true
    docker ps -aq --filter "label=$name" | xargs -r docker rm --force --volumes >/dev/null
    docker volume rm --force "$name" >/dev/null
    docker network rm "$name" >/dev/null 2>&1 || true
    wait
    rm -rf "$work"
    ((status == 0)) && echo PASSED || echo FAILED
}
trap clean_up EXIT

# expect DESCRIPTION ACTUAL PATTERN: fails unless ACTUAL matches the shell pattern.
expect() {
    # shellcheck disable=SC2053  # the pattern is meant to match
    [[ $2 == $3 ]] || { printf 'not ok: %s: expected %s, got:\n%s\n' "$1" "$3" "$2" >&2 && exit 1; }
    echo "ok: $1"
}

# await COMMAND...: retries the command for up to a minute.
await() {
    local deadline=$((SECONDS + 60))
    until "$@" >"$work/await.log" 2>&1; do
        ((SECONDS < deadline)) || { echo "not ok: timed out: $*" >&2 && cat "$work/await.log" >&2 && exit 1; }
        sleep 0.2
    done
}

is_healthy() { [[ $(docker inspect --format '{{.State.Health.Status}}' "$1") == healthy ]]; }
is_unhealthy() { ! is_healthy "$1"; }
http_status() { curl --silent --output /dev/null --write-out '%{http_code}' "$@"; }
lines_in() { wc -l <"$work/$1"; }
has_lines() { (($(lines_in "$1") >= $2)); }

# texts ROOM SERVER: prints the texts of a room's messages, as that server stores them.
texts() {
    syncnet tail --only -s "$2" --json --after 0 --no-follow "$1" |
        python3 -c 'import json, sys; [print(json.loads(line)["text"]) for line in sys.stdin]'
}

# Prints numbered lines until it is told to stop.
count() {
    local n=0
    until [[ -e $work/stop ]]; do
        echo $((++n))
        sleep 0.01
    done
}

# Posts each line of its input, trying the servers in turn, and prints the lines that were acknowledged.
post_over_http() {
    local n attempt
    while read -r n && [[ ! -e $work/stop ]]; do
        attempt=0
        until curl -fs -m 5 -o /dev/null -H "Idempotency-Key: $n" -d "$n" "127.0.0.1:801$(((n + attempt) % 3))/http"; do
            ((++attempt < 100)) || return 1
            sleep 0.1
        done
        echo "$n"
    done
}

# Waits until both writers have had more messages acknowledged.
await_progress() {
    await has_lines native.acks $(($(lines_in native.acks) + 50))
    await has_lines http.acks $(($(lines_in http.acks) + 20))
}

test_image() {
    local size container
    size=$(docker image inspect --format '{{.Size}}' syncnet)
    expect "the image is under 30 MB ($size bytes)" $((size < 30000000)) 1
    expect "the image does not run as root" "$(docker image inspect --format '{{.Config.User}}' syncnet)" '[1-9]*'
    mkdir "$work/bin"
    container=$(docker create --label "$name" syncnet)
    docker cp "$container:/usr/bin/." "$work/bin"
    syncnet --version
}

test_compose() {
    local server port native http
    expect "three servers are healthy" "$(docker compose ps | grep -c '(healthy)')" 3
    await syncnetctl status
    await docker compose exec -T server2 syncnetctl status
    expect "the web UI is served" "$(http_status 127.0.0.1:8010/)" 200

    touch "$work/native.acks" "$work/http.acks"
    # This client is given one server, and has to learn the published addresses of the others.
    count | tee "$work/native.sent" | syncnet send -s 127.0.0.1:8000 --json native >"$work/native.acks" &
    native=$!
    post_over_http < <(seq 100000) >"$work/http.acks" &
    http=$!
    for server in server1 server2 server3; do
        await_progress
        docker compose kill "$server"
        await_progress
        expect "writes continue without $server" "$(syncnetctl check || true)" "SYNCNET WARNING - $server is offline*"
        docker compose up --detach --wait
        await syncnetctl status
    done
    touch "$work/stop"
    wait "$native"
    wait "$http"

    docker compose stop
    expect "SIGTERM stops the servers cleanly" \
        "$(docker compose ps --all --quiet | xargs docker inspect --format '{{.State.ExitCode}}' | sort -u)" 0
    docker compose down
    docker compose up --detach --wait
    for port in 8000 8001 8002; do
        texts native "127.0.0.1:$port" | diff - "$work/native.sent"
        texts http "127.0.0.1:$port" | diff - "$work/http.acks"
    done
    echo "ok: each server has all $(lines_in native.sent) + $(lines_in http.acks) messages, once and in order"

    expect "other containers need a token" "$(post_from_container)" 40[13]
    docker compose down --volumes
}

# Prints the status of an HTTP post to server1 from the network namespace of server2.
post_from_container() {
    local pid address
    pid=$(docker inspect --format '{{.State.Pid}}' "$(docker compose ps --quiet server2)")
    address=$(docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$(docker compose ps --quiet server1)")
    nsenter --target "$pid" --net curl --silent --output /dev/null --write-out '%{http_code}' -d hello "$address:8010/ops"
}

run_single() {
    docker run --detach --label "$name" --name "$name" -p 127.0.0.1:8000:8000 -p 127.0.0.1:8010:8010 \
        -v "$name:/var/lib/syncnet" syncnet >/dev/null
    await is_healthy "$name"
}

test_single_server() {
    local login
    run_single
    expect "plaintext from the gateway is rejected" "$(curl -s -d hello 127.0.0.1:8010/ops)" '*TLS*'
    expect "guests cannot post" "$(curl -s --insecure -d hello https://127.0.0.1:8010/ops)" '*no_token*'
    expect "the log says how to create an account" "$(docker logs "$name" 2>&1)" '*syncnetctl user add NAME --admin*'
    docker exec -i "$name" syncnetctl user add ann --admin --password-file /dev/stdin <"$work/password"
    read -ra login < <(docker logs "$name" 2>&1 | grep -o 'syncnet login .*' | sed 's/NAME/ann/')
    "${login[@]}" --password-file "$work/password"
    SYNCNET_USER=ann syncnet send ops 'before the container is replaced'
    docker stop "$name" >/dev/null
    expect "SIGTERM stops the server cleanly" "$(docker inspect --format '{{.State.ExitCode}}' "$name")" 0
    docker rm "$name" >/dev/null
    run_single
    expect "the volume keeps the certificate, the login and the messages" "$(syncnet tail --no-follow ops)" '*before the*'
    docker rm --force "$name" >/dev/null
}

# Each container has its own address on a bridge, as it would with --network host on its own machine.
test_one_per_host() {
    local n hosts=(198.18.0.11 198.18.0.12 198.18.0.13)
    docker network create --internal --subnet 198.18.0.0/24 "$name" >/dev/null
    docker run --rm --user "$(id -u)" -v "$work:/out" syncnet syncnetctl init --out /out/cluster "${hosts[@]}" >/dev/null
    install -d -o 10001 "$work/etc"
    install -o 10001 -m 600 -t "$work/etc" "$work"/cluster/{cluster,server}.*
    for n in 0 1 2; do
        docker run --detach --label "$name" --name "$name-$n" --network "$name" --ip "${hosts[n]}" \
            -v "$work/etc:/etc/syncnet:ro" syncnet >/dev/null
    done
    for n in 0 1 2; do await is_healthy "$name-$n"; done
    docker exec -i "$name-0" syncnetctl user add bob --admin --password-file /dev/stdin <"$work/password"
    syncnet login bob -s "${hosts[0]}" --tls "$work/cluster/ca.crt" --password-file "$work/password"
    docker run --detach --label "$name" --name "$name-backup" --network "$name" --ip 198.18.0.14 --no-healthcheck \
        -v "$work/etc:/etc/syncnet:ro" syncnet syncnetctl backup create --verify --every 1h backup >/dev/null
    await docker exec "$name-backup" syncnetctl backup verify backup
    docker kill "$name-0" >/dev/null
    SYNCNET_USER=bob syncnet send ops 'without the first host'
    expect "a cluster of one container per host fails over" "$(syncnet tail --no-follow ops)" '*without the first host'
    await is_healthy "$name-1"
    docker kill "$name-2" >/dev/null
    await is_unhealthy "$name-1"
    echo "ok: a server without a quorum is unhealthy"
    test_takeover
}

# beside N COMMAND...: runs a command with the volumes and the address of a stopped container.
beside() {
    docker run --rm --network "$name" --ip "${hosts[$1]}" --volumes-from "$name-$1" syncnet "${@:2}"
}

lacks_backup() { [[ $(docker exec "$name-1" syncnetctl status) == *'no backup since the takeover'* ]]; }
has_backup() { ! lacks_backup && is_healthy "$name-1"; }
has_three_voters() { [[ $(docker exec "$name-1" syncnetctl member list) == *'3 voters'* ]]; }
has_retired() { [[ $(docker logs "$1" 2>&1) == *'this server has retired'* ]]; }

# Follows "Take over with Docker" in docs/operate/take-over.md. Only the second server is running.
test_takeover() {
    local n
    expect "a dry run works in the running container" \
        "$(docker exec "$name-1" syncnetctl restore --take-over --dry-run)" 'Nothing was changed*'
    docker stop "$name-1" >/dev/null
    beside 1 syncnetctl restore --take-over
    docker start "$name-1" >/dev/null
    SYNCNET_USER=bob syncnet send ops 'alone'
    await lacks_backup
    docker restart "$name-backup" >/dev/null
    await has_backup
    expect "the backup continues in its directory" "$(docker exec "$name-backup" syncnetctl backup verify backup && echo valid)" '*valid'
    for n in 0 2; do
        docker update --restart unless-stopped "$name-$n" >/dev/null
        docker start "$name-$n" >/dev/null
        await has_retired "$name-$n"
        docker stop "$name-$n" >/dev/null
        beside "$n" syncnetctl rejoin
        docker start "$name-$n" >/dev/null
    done
    await has_three_voters
    docker kill "$name-1" >/dev/null
    SYNCNET_USER=bob syncnet send ops 'without the survivor'
    expect "the cluster outlasts the survivor" "$(syncnet tail --no-follow ops)" '*first host*alone*without the survivor'
}

docker compose up --build --detach --wait
test_image
test_compose
test_single_server
test_one_per_host
