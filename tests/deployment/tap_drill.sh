# shellcheck shell=bash
#
# Bob is on call, and logs in only through the identity provider. That is down, as is the leader's site, when an alert
# rings his phone at a mock of Pushover. Ann is the next step of the escalation.

# shellcheck source=tests/deployment/night_drill.sh
source "$(dirname "${BASH_SOURCE[0]}")/night_drill.sh"
# shellcheck source=tests/deployment/sso_drill.sh
source "$(dirname "${BASH_SOURCE[0]}")/sso_drill.sh"

prepare_phones() {
    add_pushover
    # The deployment starts with Bob on call, and the rotation would have nothing to hand over.
    on chat1 syncnetctl oncall set alerts ann
    add_phone chat1 pushover ann '"duty": true'
    add_phone laptop pushover bob '"duty": true, "take": true'
    on chat1 syncnetctl oncall rotation alerts bob ann weekly mon 09:00 Europe/Berlin
    escalate "${alert_limit}s ann"
}

# acknowledge NAME: has the service call back, as it does when Bob acknowledges the ringing alert with that name.
acknowledge() {
    local page
    page=$(on monitor curl --fail --silent "$incidents_url/state" |
        jq --exit-status --arg name "$1" 'first(.pages[] | select(.state == "ringing" and (.text | contains($name))))') || return
    on provider curl --fail-with-body --silent --show-error --connect-timeout 5 \
        --data "'$(jq -r .acknowledgment <<<"$page")'" "$(jq -r .callback <<<"$page")"
}

has_not_escalated() {
    ! phone_has ann 1 "$1" && ! terminal_shows 'no one has taken'
}

# It has its own lane, because it changes the configuration.
drill_one_tap() {
    local mock since
    start_paging_services
    mock=$!
    start_identity_provider
    manual=$sso_manual follow 'Set up the provider'
    link_bob
    verify 'the team sets up its phones' prepare_phones
    await_phone bob 1 'is on call until'
    verify 'chat3 leads' on chat1 sudo syncnetctl lead server3

    kill -KILL "$(</run/oidc.pid)"
    lose_site chat3
    since=$(now)
    fire DatabaseDown critical 'db1 does not accept connections'
    verify_within "$alert_limit" "$since" "Bob's phone rings" phone_has bob 1 '^ringing 2 .*DatabaseDown'
    verify_within "$alert_limit" "$since" 'he acknowledges it there' acknowledge DatabaseDown
    verify_within "$alert_limit" "$since" 'the alert is his' prints chat1 'syncnetctl alert list alerts' 'taken.*bob|bob.*taken'
    verify_within "$alert_limit" "$since" 'its page is cancelled' phone_has bob 1 '^cancelled 2 .*DatabaseDown'
    sleep_until $((alert_limit + 20)) "$since"
    verify 'it has not escalated' has_not_escalated DatabaseDown

    fire QueueFull critical 'the mail queue is full'
    await_phone ann 1 '^ringing 2 .*QueueFull' $((2 * alert_limit))
    restore_site chat3
    verify_health
    kill "$mock"
}
