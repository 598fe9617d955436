# shellcheck shell=bash
#
# One night in the room `alerts`. Ann, Bob and Cy each have a phone at a mock of Pushover, which is limited to their duty.
# Cy's has no active device. Bob also gets everything by SMS. The drill compares all that each phone has received.

# shellcheck source=tests/deployment/paging_drill.sh
source "$(dirname "${BASH_SOURCE[0]}")/paging_drill.sh"

declare -A phone=([ann]=uFakeAlice01234567890123456789 [bob]=uFakeBobby01234567890123456789
    [cy]=uFakeNoDevice01234567890123456 [sms]=+12025550123)

# phone_shows PHONE: prints a line for each notification, with its state, its level and its text, but without its link.
phone_shows() {
    on monitor curl --fail --silent --show-error "$incidents_url/state" |
        jq --raw-output --arg phone "${phone[$1]}" '.pages[] | select(.recipient == $phone)
            | "\(.state) \(.level) \(.text)" | gsub("https?://\\S*"; "") | gsub(" +"; " ") | gsub("\\s*\n\\s*"; " / ") | sub("[ /]*$"; "")'
}

# phone_has PHONE COUNT REGEX: prints the phone's notifications.
phone_has() {
    local shown
    shown=$(phone_shows "$1")
    echo "$shown"
    (($(grep -cE "$3" <<<"$shown") >= $2))
}

# await_phone PHONE COUNT REGEX [SECONDS]
await_phone() {
    verify_within "${4:-$alert_limit}" "$(now)" "the phone $1 shows $2 of /$3/" phone_has "$1" "$2" "$3"
}

# phone_got_only PHONE: compares its notifications with the lines under its name in night.txt. It ignores their order, because
# a page overtakes a message that is due at the same moment.
phone_got_only() {
    phone_shows "$1" >"$instance/phone-$1.txt"
    diff <(sed -n "/^\[$1\]/,/^$/{/^[a-z]/p}" "$parts/night.txt" | sort) <(sort "$instance/phone-$1.txt")
}

# fire NAME SEVERITY SUMMARY [OPTION...]
fire() {
    on monitor "amtool --alertmanager.url=http://localhost:9093 alert add alertname=$1 severity=$2 --annotation='summary=$3' ${*:4}"
}

# add_phone HOST ENDPOINT PHONE JSON_FIELDS: adds it for the user who has logged in on that host.
add_phone() {
    add_destination "$1" "{\"endpoint\": \"$2\", \"recipient\": \"${phone[$3]}\", $4}"
}

# take HOST NAME [OPTION...]: takes the alert with that name.
take() {
    local number
    number=$(on "$1" syncnetctl alert list --json | jq --arg name "$2" 'select(.title | endswith($name)).first_seq')
    on "$1" syncnetctl alert take "${@:3}" alerts "$number"
}

add_pushover() {
    local host
    for host in "${servers[@]}"; do
        on "$host" 'sudo install -o syncnet -m 600 /dev/stdin /etc/syncnet/pushover.key' <<<aFakeToken01234567890123456789
        add_endpoint "$host" pushover 'credential_file = "pushover.key"'
    done
}

# escalate 'TIME NAME': has Ann type that step in the room `alerts`.
escalate() {
    { sleep 3 && echo "/escalate $1" && sleep 3 && echo /quit; } |
        on chat1 "TERM=xterm script --quiet --command 'syncnet alerts' /dev/null"
    terminal_shows "${1%% *}"
}

prepare_night() {
    local host
    add_pushover
    for host in "${servers[@]}"; do
        on "$host" 'sudo install -o syncnet -m 600 /dev/stdin /etc/syncnet/twilio.key' \
            <<<AC00000000000000000000000000000001:00112233445566778899aabbccddeeff
        add_endpoint "$host" twilio 'credential_file = "twilio.key"' 'sender = "+12025550100"'
    done
    # An hour of Alertmanager's repeats takes ten seconds.
    on monitor "sudo sed -i 's/^  group_wait.*/  group_wait: 1s\n  group_interval: 2s\n  routes: [{matchers: [severity=critical], repeat_interval: 10s}]/' \
        /etc/prometheus/alertmanager.yml && sudo systemctl restart prometheus-alertmanager"
    eventually on monitor curl --fail --silent localhost:9093/-/ready
    on chat2 "SYNCNET_PASSWORD='$password' syncnet login --invitation '$(on chat1 syncnetctl invite new 2>&1 | grep -om 1 'https://[^ ]*#join=[^ '\'']*')' cy"
    type_in_terminal '/destination remove 1'
    on chat1 syncnetctl oncall clear alerts
    add_phone chat1 pushover ann '"duty": true, "resolved": true'
    add_phone laptop pushover bob '"duty": true'
    add_phone laptop twilio sms '"priority": 3'
    add_phone chat2 pushover cy '"duty": true'
    escalate '15m bob'
}

# fire_warnings FIRST LAST: waits for each, so that their order is known.
fire_warnings() {
    local n
    for ((n = $1; n <= $2; n++)); do
        fire "DiskFilling$n" warning "The disk of web$n is 85% full"
        eventually prints chat1 'syncnetctl alert list alerts' "DiskFilling$n\b" >/dev/null
    done
}

# It has its own lane, because it changes the configuration.
drill_one_night() {
    local mock name database=(DatabaseDown critical 'db1 does not accept connections')
    start_paging_services
    mock=$!
    verify 'the team sets up its phones' prepare_night
    on laptop syncnetctl oncall set alerts ann
    await_phone ann 1 'on call'

    report 'twelve warnings, and a critical alert among them'
    fire_warnings 1 11
    fire "${database[@]}"
    await_phone ann 1 '^ringing 2 .*DatabaseDown'
    fire_warnings 12 12
    verify 'Ann takes it' take chat1 DatabaseDown
    await_phone ann 1 '^cancelled'
    await_phone sms 1 'more' 70

    report 'a handover, after which Alertmanager repeats the alert'
    on chat1 syncnetctl oncall set alerts bob
    await_phone bob 1 '^ringing 2 .*DatabaseDown'
    await_phone sms 2 DatabaseDown
    verify 'Bob snoozes it' take laptop DatabaseDown --for 25s
    await_phone bob 1 '^cancelled'
    verify_within "$alert_limit" "$(now)" 'the browser shows until when' browser_shows '#log' 'noozed'
    await_phone bob 1 '^ringing 2 Snooze ended' 60

    report 'a handover while his phone rings'
    on laptop syncnetctl oncall set alerts ann
    await_phone ann 1 '^ringing 2 .*DatabaseDown'
    await_phone bob 2 '^cancelled'
    fire "${database[@]}" "--end=$(date -u +%FT%TZ)"
    await_phone ann 1 '^sent -1 Resolved'

    report 'a site fails, and Cy is on call with a phone that its service rejects'
    on chat1 sudo syncnetctl lead server3
    sleep 5
    lose_site chat3
    eventually on chat1 syncnetctl oncall set alerts cy
    fire ShopDown critical 'The shop responds with 503'
    await_phone bob 1 '^ringing 2 .*not reached cy.*ShopDown' 120
    verify 'Cy can see why' prints chat2 "curl --silent -H \"Authorization: Bearer \$(syncnet token new --scope all list 2>/dev/null)\" \
        https://chat1.example.org/api/v1/destinations" 'no active devices'
    await_phone ann 1 'reached no one'
    await_phone sms 1 'not reached cy'
    verify 'Bob takes it' take laptop ShopDown
    restore_site chat3
    # A health alert ends after two minutes without its problem.
    await_phone ann 2 '^sent -1 Resolved' 160
    sleep 10

    for name in "${!phone[@]}"; do
        verify "the phone $name has got nothing else" phone_got_only "$name"
    done
    kill "$mock"
}
