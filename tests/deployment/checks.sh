# shellcheck shell=bash
#
# The checks of drills. A failed check is counted, and the drill goes on, so that one run shows every symptom.

# shellcheck source=tests/deployment/clients.sh
source "$(dirname "${BASH_SOURCE[0]}")/clients.sh"

# The two limits of the promise, in seconds.
alert_limit=30
page_limit=360

failures=0

report() {
    printf '%(%T)T %s\n' -1 "$*"
}

# report_failure DESCRIPTION DETAILS
report_failure() {
    failures=$((failures + 1))
    report "FAILED: $1"
    [[ -z $2 ]] || echo "    ${2//$'\n'/$'\n'    }"
    browser screenshot "$instance/failure-$(now).png" || true
}

# verify DESCRIPTION COMMAND...: checks that a command succeeds now.
verify() {
    local output
    if output=$("${@:2}" 2>&1); then
        report "ok: $1"
    else
        report_failure "$1" "$output"
    fi
}

# verify_within SECONDS SINCE DESCRIPTION COMMAND...: checks that a command succeeds in time. SINCE is from `now`.
verify_within() {
    local output elapsed status
    while true; do
        status=0
        output=$("${@:4}" 2>&1) || status=$?
        elapsed=$(($(now) - $2))
        if ((elapsed > $1 * 1000)); then
            report_failure "$3 within $1 s" "$output"
            return
        elif ((status == 0)); then
            report "ok: $3 after $((elapsed / 1000)) s"
            return
        fi
        sleep 1
    done
}

# sleep_until SECONDS SINCE
sleep_until() {
    while (($(now) < $2 + $1 * 1000)); do sleep 1; done
}

# pages_to RECIPIENT SINCE: prints "TYPE: TITLE: TEXT" for each page. A repetition with the same id counts once.
pages_to() {
    jq --slurp --raw-output --arg recipient "$1" --argjson since "$2" '
        map(select(.data.recipient == $recipient and .received >= $since)) | unique_by(.data.id) | sort_by(.received)[]
        | "\(.type): \(.data.title): \(.data.text)" | gsub("\n"; " ")' "$pages"
}

# was_paged RECIPIENT SINCE REGEX: prints the recipient's pages.
was_paged() {
    local received
    received=$(pages_to "$1" "$2")
    echo "${received:-no pages}"
    grep -qE "$3" <<<"$received"
}

# operator_got SINCE TYPES: checks the types of all the operator's pages, in order.
operator_got() {
    pages_to "$operator_recipient" "$1"
    [[ $(pages_to "$operator_recipient" "$1" | cut -d : -f 1 | xargs) == "$2" ]]
}

# operator_has_no_open_page SINCE: prints the pages whose key has not been resolved, as a paging service would keep them open.
operator_has_no_open_page() {
    ! jq --slurp --raw-output --arg recipient "$operator_recipient" --argjson since "$1" '
        map(select(.data.recipient == $recipient and .received >= $since)) | group_by(.data.key)[] | max_by(.received)
        | select(.data.event != "resolved") | "\(.data.key): \(.data.title): \(.data.text)"' "$pages" | grep .
}

# on_call_got_only_alerts SINCE: prints the pages that verify_alert has not caused.
on_call_got_only_alerts() {
    ! pages_to "$on_call_recipient" "$1" | grep -v 'Drill[0-9]'
}

# verify_operator_paged SINCE REGEX: checks the second part of the promise.
verify_operator_paged() {
    verify_within "$page_limit" "$1" "the operator is paged with /$2/" was_paged "$operator_recipient" "$1" "$2"
}

# Checks the first part of the promise: an alert that Alertmanager gets now reaches the user on call in three ways.
verify_alert() {
    local since name reached
    since=$(now)
    name=Drill$since
    on monitor amtool --alertmanager.url=http://localhost:9093 alert add "alertname=$name" severity=critical
    # A check that fails takes all the time that the others have, so they run side by side.
    {
        verify_within "$alert_limit" "$since" 'an alert reaches the pager' was_paged "$on_call_recipient" "$since" "$name" &
        verify_within "$alert_limit" "$since" 'an alert reaches the browser' browser_shows '#log' "$name" &
        verify_within "$alert_limit" "$since" 'an alert reaches the terminal' terminal_shows "$name" &
    } | tee /run/alert-checks
    reached=$(grep -c ' ok: an alert reaches' /run/alert-checks) || true
    failures=$((failures + 3 - reached))
}

# api HOST PATH: sends a GET request to one server, without DNS.
api() {
    on monitor "curl --fail --silent --show-error --max-time 5 --resolve $1.example.org:443:${address[$1]} \
        -H 'Authorization: Bearer $(</run/read.token)' 'https://$1.example.org/$2'"
}

# jobs_have_reported SINCE: checks that each cron job has reported a success since then.
jobs_have_reported() {
    local monitors host status=0
    monitors=$(api chat1 api/v1/monitors) || return
    for host in "${cron_hosts[@]}"; do
        jq --exit-status --arg name "check-$host" --argjson since "$1" \
            'any(.monitors[]; .name == $name and .state == "up" and .last_ping >= $since)' <<<"$monitors" >/dev/null ||
            { echo "no success from the job on $host" && status=1; }
    done
    return "$status"
}

# verify_jobs SINCE: the jobs start every minute, and get as much time as an alert.
verify_jobs() {
    verify_within $((60 + alert_limit)) "$1" 'the cron jobs report' jobs_have_reported "$1"
}

# prints HOST COMMAND REGEX: checks the output of a command, whatever its exit status.
prints() {
    local output
    output=$(on "$1" "$2" 2>&1) || true
    echo "$output"
    grep -qE "$3" <<<"$output"
}

is_healthy() {
    local host
    for host in "${servers[@]}"; do
        on "$host" sudo syncnetctl check || return
    done
}

verify_health() {
    verify_within 60 "$(now)" 'syncnetctl check is OK on every server' is_healthy
}

# post HOST: sends a message with that host's login, and records it if it is acknowledged.
post() {
    local text
    text=message$(now)
    on "$1" syncnet send --timeout "$alert_limit" alerts "$text" && echo "$text" >>/run/acknowledged
}

# has_all_messages HOST: checks that a server has every acknowledged message.
has_all_messages() {
    api "$1" 'alerts/json?poll=1&since=all' | jq --raw-output .message >/run/messages && ! grep -vxFf /run/messages /run/acknowledged
}
