# shellcheck shell=bash
#
# Bob has connected Alertmanager, is on call and holds an alert. Ann offboards him in the browser while a site is down.

# shellcheck source=tests/deployment/drills.sh
source "$(dirname "${BASH_SOURCE[0]}")/drills.sh"

successor_recipient=+15550102

# open_settings SECTION
open_settings() {
    browser click '#settings' "#settings-nav >> text='$1'"
}

# report_alert NAME [OPTION...]
report_alert() {
    on monitor amtool --alertmanager.url=http://localhost:9093 alert add "alertname=$1" severity=critical "${@:2}"
}

# reading_gets STATUS TOKEN
reading_gets() {
    prints monitor "curl --silent --output /dev/null --write-out '%{http_code}' -H 'Authorization: Bearer $2' \
        'https://chat1.example.org/alerts/json?poll=1'" "^$1\$"
}

# Gives Alertmanager a token of the user in the browser, and prints it.
reconnect_alertmanager() {
    open_settings 'Integrations and tokens'
    browser click 'text=Create webhook URL'
    eventually browser_shows '#webhook' 'is your personal bot' >&2
    browser text '#webhook dd:last-child code' | on monitor sudo tee /etc/prometheus/alertmanager.token
    on monitor "sudo sed -i 's/^  group_wait.*/&\n  group_interval: 10s/' /etc/prometheus/alertmanager.yml &&
        sudo systemctl restart prometheus-alertmanager"
    eventually on monitor curl --fail --silent --output /dev/null localhost:9093/-/ready
    browser click '#settings-close'
}

# Logs Ann in, and adds her pager for the time of her duty.
prepare_successor() {
    open_settings Profile
    browser click "text='Log out'"
    browser login ann "$password"
    browser click "#room-list >> text='alerts'"
    open_settings Notifications
    browser fill Recipient "$successor_recipient"
    browser select When duty
    browser click "text='Add destination'"
    eventually browser_shows '#destinations' "$successor_recipient"
}

# It ends its lane, because Bob stays suspended.
drill_offboarding() {
    local webhook script_token since
    webhook=$(reconnect_alertmanager)
    script_token=$(on laptop syncnet token new --scope read script 2>/dev/null)
    verify "Bob's token reads the room" reading_gets 200 "$script_token"
    since=$(now)
    report_alert DiskFull
    verify_within "$alert_limit" "$since" 'Bob is paged' was_paged "$on_call_recipient" "$since" DiskFull
    browser click "#log .card:has-text('DiskFull') >> text='Take'"
    verify_within "$alert_limit" "$(now)" 'he takes the alert' browser_shows '#log .card.taken' DiskFull
    prepare_successor

    verify 'chat3 leads' on chat1 sudo syncnetctl lead server3
    lose_site chat3
    verify 'the others accept a message' post chat1
    verify_within "$alert_limit" "$(now)" 'the browser has noticed' browser_shows '#health' '2 of 3'
    open_settings Users
    browser click '[aria-label="Manage bob"]' "text='Suspend'"
    browser select Successor ann
    browser click "button:text-is('Suspend bob')"
    verify_within "$alert_limit" "$(now)" 'Ann is told to rotate his token' browser_shows dialog 'Rotate the token'
    browser click 'dialog [aria-label=Close]' '#settings-close'
    verify_within "$alert_limit" "$(now)" 'his alert is released' browser_shows '#log .card.firing' DiskFull

    since=$(now)
    report_alert LinkDown
    verify_within "$alert_limit" "$since" 'the next alert pages Ann' was_paged "$successor_recipient" "$since" LinkDown
    report_alert DiskFull "--end=$(date --utc +%FT%TZ)"
    verify_within 60 "$(now)" 'the open alert resolves' browser_shows '#log .card.resolved' DiskFull
    verify 'Bob gets no more pages' test -z "$(pages_to "$on_call_recipient" "$since")"
    verify 'his token reads nothing' reading_gets 403 "$script_token"
    verify "Alertmanager's token reads nothing" reading_gets 403 "$webhook"
    verify 'his login reads nothing' prints laptop 'syncnetctl alert list alerts' suspended
    verify 'his open terminal has not shown the alert' test -z "$(terminal_text | grep LinkDown)"
    restore_site chat3
}
