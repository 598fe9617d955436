#!/usr/bin/env bash
#
# Measures how fast `@all` reaches its destinations, on a temporary cluster of three servers on this machine.
#
#   scripts/bench/delivery.sh [--accounts N] [--runs N]
#
# Each account (default: 125) has four Web Push subscriptions at a host that answers over TLS after 100 ms, and four
# webhooks at a host that never answers. Clients post 1,000 messages per second meanwhile. Runs with an `@all` alternate
# with runs in which delivery is paused (default: 5 of each, at most 7). Prints the medians. Reports if the last subscription is
# reached after 10 seconds or more, or if chat p99 is 50 ms or more. Requires curl, jq and Node.js.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

accounts=125 runs=5
parse_counts 'accounts runs' "$@"
# After ten requests in five minutes, a destination gets only summaries. Three of the ten announce the later subscriptions.
((runs <= 7)) || { echo "--runs must be at most 7: more runs would reach the storm limit of a destination" >&2; exit 2; }

pause() { "$bin/syncnetctl" config set --config "$work/cluster.toml" delivery.paused "$1" >/dev/null; }
new_token() { SYNCNET_KEY_FILE=$work/$1.key "$bin/syncnet" token new --scope all "$2"; }
attach() { curl -fsS -H "Authorization: Bearer $1" -d "$2" "$http/api/v1/destinations" >/dev/null; }

# patiently COMMAND...: repeats a command while the rate limit of account changes rejects it.
patiently() {
    local deadline=$((SECONDS + 150))
    until "$@" 2>"$work/setup.log"; do
        ((SECONDS < deadline)) || fail "$(<"$work/setup.log")"
        sleep 5
    done
}

# chat NAME: appends the 99th percentile of the latency during ten seconds to NAME.
chat() { bench publish "${addresses[@]}" --rate 1000 | jq -e .latency_ms.p99 >>"$work/$1"; }

setup_cluster delivery 3
http=http://127.0.0.1:$((base + 11)) quick=127.0.0.1:$((base + 35)) hanging=127.0.0.1:$((base + 36))
"$bin/syncnetctl" secret "$work/hook.secret" >/dev/null
write_configuration delivery <<TOML
[delivery]
web_push = "ops@example.org"
push_hosts = ["$quick"]
ca_file = "tls/ca.crt"
[[endpoint]]
name = "hanging"
url = "http://$hanging/"
secret_file = "hook.secret"
users = ["*"]
TOML
"$bin/syncnetctl" cert --config "$work/cluster.toml" >/dev/null
# Prints the time in microseconds and the path of each response.
node - "$work/tls" "${quick#*:}" "${hanging#*:}" >>"$work/answered" <<'JS' &
const [directory, quick, hanging] = process.argv.slice(2);
const [cert, key] = ["crt", "key"].map((end) => require("fs").readFileSync(`${directory}/server.${end}`));
const answer = ({ url }, response) => response.writeHead(201).end(() => console.log(Date.now() * 1000, url));
require("https").createServer({ cert, key }, (...both) => setTimeout(answer, 100, ...both)).listen(quick, "127.0.0.1");
require("http").createServer(() => {}).listen(hanging, "127.0.0.1");
JS
background_pids+=($!)
start_all
await_preferred_leader

export HOME=$work XDG_STATE_HOME=$work XDG_CONFIG_HOME=$work SYNCNET_PASSWORD='correct horse'
keys='"p256dh":"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4","auth":"AAAAAAAAAAAAAAAAAAAAAA"'
for ((n = 0; n < accounts; n++)); do
    SYNCNET_KEY_FILE=$work/user$n.key patiently "$bin/syncnet" login --new "user$n" >/dev/null
    # A new destination is announced to the earlier ones, so the subscriptions come last.
    for device in 1 2 3 4; do
        tokens[device]=$(patiently new_token "user$n" "device$device")
        patiently attach "${tokens[device]}" "{\"endpoint\":\"hanging\",\"recipient\":\"$device\"}"
    done
    for device in 1 2 3 4; do
        patiently attach "${tokens[device]}" "{\"push\":{\"endpoint\":\"https://$quick/$n-$device\",$keys,\"base_url\":\"$http\",\"label\":\"a\"}}"
    done
done

for ((run = 0; run < runs; run++)); do
    pause true
    chat paused
    pause false
    : >"$work/answered"
    { sleep 2 && now >"$work/posted" && curl -fsS --data-raw "@all run $run" -o /dev/null "$http/ops"; } &
    chat sending
    wait $!
    reached=$(awk '{ print $2 }' "$work/answered" | sort -u | wc -l)
    ((reached == 4 * accounts)) || fail "only $reached subscriptions were reached"
    awk -v posted="$(<"$work/posted")" '!seen[$2]++ { last = $1 } END { print (last - posted) / 1e6 }' "$work/answered" >>"$work/seconds"
done

printf '@all reached %d subscriptions in %.2f s. Chat p99: %.1f ms, and %.1f ms with delivery paused.\n' \
    $((4 * accounts)) "$(median seconds)" "$(median sending)" "$(median paused)"
awk -v seconds="$(median seconds)" 'BEGIN { exit seconds >= 10 }' || miss "delivery takes 10 seconds or more"
awk -v p99="$(median sending)" 'BEGIN { exit p99 >= 50 }' || miss "chat p99 is 50 ms or more"
finish
