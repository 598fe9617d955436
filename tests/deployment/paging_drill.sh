# shellcheck shell=bash
#
# Ann and Bob each have a destination at a mock of PagerDuty, which is limited to their duty. Bob is on call.

# shellcheck source=tests/deployment/drills.sh
source "$(dirname "${BASH_SOURCE[0]}")/drills.sh"

incidents_url=https://pager.example.org:8443
ann_key=0123456789abcdef0123456789abcdef
bob_key=fedcba9876543210fedcba9876543210

# report_hosts COUNT [JQ_FIELDS]: tells Alertmanager that this many hosts are down.
report_hosts() {
    jq --null-input "[range($1) | {labels: {alertname: \"InstanceDown\", severity: \"critical\", instance: \"web\\(.).example.org:9100\"},
        annotations: {summary: \"The exporter of web\\(.).example.org has not responded for five minutes\"}, ${2:-}}]" |
        on monitor curl --fail --silent --show-error --json @- localhost:9093/api/v2/alerts
}

# has_incidents STATES: checks the states of all incidents, which must be Bob's and have one key.
has_incidents() {
    local state
    state=$(on monitor curl --fail --silent --show-error "$incidents_url/state")
    echo "$state"
    jq --exit-status --arg key "$bob_key" --arg states "$1" '.rejected == [] and (.pages | map(.state) | join(" ") == $states) and
        (.pages | unique_by(.key) | length == 1) and all(.pages[]; .recipient == $key and (.text | contains("InstanceDown")))' <<<"$state"
}

# add_destination HOST JSON: adds it for the user who has logged in on that host.
add_destination() {
    on "$1" "curl --fail-with-body --silent --show-error -H \"Authorization: Bearer \$(syncnet token new --scope all paging$(now) 2>/dev/null)\" \
        --json '$2' https://chat1.example.org/api/v1/destinations"
}

# add_duty_destination HOST KEY
add_duty_destination() {
    add_destination "$1" "{\"endpoint\": \"pagerduty\", \"recipient\": \"$2\", \"duty\": true}"
}

# add_endpoint HOST PRESET [LINE...]: adds an endpoint at the mock, which has the name of its preset.
add_endpoint() {
    printf '%s\n' '[[endpoint]]' "name = \"$2\"" "preset = \"$2\"" "url = \"$incidents_url\"" 'users = ["*"]' "${@:3}" |
        on "$1" 'sudo tee -a /etc/syncnet/cluster.toml >/dev/null && sudo systemctl reload syncnetd'
}

# Starts the mock in the background.
start_paging_services() {
    ip netns exec provider python3 "$root/tests/system/foreign/paging_services.py" "${address[provider]}" 8443 "$provider_files"/tls.{crt,key} &
}

# It ends its lane, because it changes the configuration.
drill_large_incident() {
    local host mock since
    start_paging_services
    mock=$!
    for host in "${servers[@]}"; do
        add_endpoint "$host" pagerduty
    done
    on monitor "sudo sed -i 's/^  group_wait.*/&\n  group_interval: 10s/' /etc/prometheus/alertmanager.yml &&
        sudo systemctl restart prometheus-alertmanager"
    eventually on monitor curl --fail --silent localhost:9093/-/ready
    verify 'every server reaches the outage endpoint' on chat1 sudo syncnetctl test-endpoint
    verify 'Ann adds her destination' add_duty_destination chat1 "$ann_key"
    verify 'Bob adds his destination' add_duty_destination laptop "$bob_key"
    verify 'chat3 leads' on chat1 sudo syncnetctl lead server3

    since=$(now)
    report_hosts 40
    # Alertmanager sends the group after five seconds.
    sleep 5
    lose_site chat3
    verify_within "$alert_limit" "$since" 'only Bob is paged' has_incidents ringing
    since=$(now)
    report_hosts 50
    verify_within "$alert_limit" "$since" 'the room shows 50 hosts' prints chat1 'syncnetctl alert list alerts' '\b50\b.*InstanceDown|InstanceDown.*\b50\b'
    verify_within "$alert_limit" "$since" 'they renew his incident' has_incidents 'resolved ringing'
    verify_within "$alert_limit" "$(now)" 'the browser shows who was paged' browser_shows '#log' 'bob (accepted by the service)'
    report_hosts 50 'endsAt: (now | todate)'
    verify_within 60 "$(now)" 'the incident is resolved' has_incidents 'resolved resolved'
    restore_site chat3
    verify_health
    kill "$mock"
}
