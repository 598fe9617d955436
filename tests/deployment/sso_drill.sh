# shellcheck shell=bash
#
# Single sign-on is set up from the manual, and Bob and Kim use it. Then passwords are turned off, and the identity
# provider hangs.

# shellcheck source=tests/deployment/offboarding_drill.sh
source "$(dirname "${BASH_SOURCE[0]}")/offboarding_drill.sh"

sso_manual=$root/docs/install/single-sign-on.md

# Starts the provider, whose process id is then in /run/oidc.pid, and gives each server's user the client secret.
start_identity_provider() {
    local host
    openssl rand -base64 33 >/run/oidc.secret
    ip netns exec provider node "$parts/identity_provider.mjs" "$root/target/page/node_modules" \
        "$provider_files"/tls.{key,crt} /run/oidc.secret >"$instance/oidc.log" 2>&1 &
    echo $! >/run/oidc.pid
    disown
    eventually on chat1 curl --fail --silent --output /dev/null https://id.example.org:9443/jwks
    for host in "${servers[@]}"; do
        on "$host" 'cat >oidc.secret' </run/oidc.secret
    done
}

# shown DESCRIPTION SELECTOR TEXT: checks that the browser soon shows a text.
shown() {
    verify_within "$alert_limit" "$(now)" "$1" browser_shows "$2" "$3"
}

link_bob() {
    open_settings 'Password and logins'
    browser fill 'Password of bob' "$password"
    browser click 'text="Link this account"'
    browser fill 'Company login' robert
    browser click 'text=Sign in'
    browser click "button:text-is('Link bob to robert')"
    shown 'Bob links his account' '#settings-content' 'has no password'
    browser click '#settings-close' "#room-list >> text='alerts'"
    verify 'his password has ended' prints db1 \
        "SYNCNET_PASSWORD='$password' HOME=\$(mktemp -d) syncnet login bob -s chat.example.org --tls system" 'wrong|incorrect'
}

sign_on() {
    link_bob
    verify 'chat3 leads' on chat1 sudo syncnetctl lead server3
    browser device kim
    browser open 'https://chat3.example.org/#alerts'
    browser click 'text=Log in with id.example.org'
    browser fill 'Company login' kim
    lose_site chat3
    browser click 'text=Sign in'
    shown 'Kim logs in, although her server has failed during the redirect' '#log' 'Alerts are posted here'
    restore_site chat3
    verify_health
}

# Only the browser gets hosts entries.
sign_on_under_faults() {
    browser device lee
    follow 'Prepare for a DNS outage'
    on desktop sudo tee -a /etc/hosts <<<"${address[provider]} id.example.org"
    link_to_servers provider delay=300 loss=1
    link_to_servers desktop delay=300 loss=1
    silence_name_servers "${name_servers[@]}"
    restart_all_servers
    await_servers
    browser open 'https://chat2.example.org/#alerts'
    browser click 'text=Log in with id.example.org'
    browser fill 'Company login' lee
    browser click 'text=Sign in'
    shown 'Lee logs in at 600 ms with 1% loss, after the servers have restarted without DNS' '#log' 'Alerts are posted here'
    restore_name_servers
    reset_links
}

# block HEADING LANGUAGE: prints those code blocks of a section of the manual.
block() {
    section "$sso_manual" "$1" | sed -n "/^\`\`\`$2/,/^\`\`\`\$/{//!p}"
}

# Runs the manual's commands, of which the third only previews the change.
turn_off_passwords() {
    local commands
    commands=$(section "$sso_manual" 'Turn off passwords' | sed -n 's/^ *\$ /$ /p')
    run_commands chat1 "$(sed -n 1,2p <<<"$commands")"
    verify 'the preview names Ann' prints chat1 "$(sed -n '3s/^\$ //p' <<<"$commands")" 'password: ann'
    run_commands chat1 "$(sed -n 4p <<<"$commands")"
}

use_emergency_account() {
    local login="export SYNCNET_PASSWORD='$password' HOME=\$(mktemp -d); syncnet login -s chat.example.org --tls system"
    verify "Ann's password is rejected" prints db1 "$login ann" 'turned off'
    verify 'the emergency administrator logs in a new terminal' on db1 "$login rescue && syncnetctl user list"
    verify_within "$alert_limit" "$(now)" 'Ann is told' \
        prints chat1 'syncnet tail --no-follow --inbox' 'emergency account rescue has logged in'
    browser device rescue
    browser open https://chat.example.org/
    shown 'a new browser is told that passwords are off' '.sso' 'emergency account'
    browser screenshot "$instance/passwords-off.png"
    browser login rescue "$password"
    shown 'the emergency administrator logs in there too' '#room-list' 'alerts'
    browser device desktop
}

# Runs the manual's commands for links and the sync. Its example of an export lacks Kim and Lee.
sync_users() {
    local heading='Suspend users who have left' job
    run_commands chat1 "$(block 'Link existing accounts' console)"
    verify "unlinking keeps the login that Bob had before his link" post laptop
    run_commands chat1 "$(block 'Link existing accounts' console | grep 'user link bob')"
    block "$heading" json | on chat1 'tee export.json >users.json'
    run_commands chat1 "$(block "$heading" console)"
    verify 'the sync suspends Kim' prints chat1 'sudo syncnetctl user list' 'kim.*suspended'
    job=$(block "$heading" crontab | cut -d ' ' -f 6-)
    on chat1 "$job" || true
    shown 'a failed export opens an alert' '#log' 'user-sync has failed'
    on chat1 "printf '#!/bin/sh\ncat export.json' | sudo install /dev/stdin /usr/bin/export-users"
    verify 'the job fails while Ann is not linked' prints chat1 "$job" 'not linked.*ann'
    on chat1 sudo syncnetctl user link ann 3f0c9a52-7d41
    verify 'the job succeeds once she is' on chat1 "$job"
}

pair_devices() {
    local link
    open_settings 'Password and logins'
    browser click 'text=Log in another device'
    eventually browser_shows 'dialog .snippet code' '#pair='
    link=$(browser text 'dialog .snippet code')
    browser screenshot "$instance/pairing.png"
    browser click 'dialog [aria-label=Close]' '#settings-close'
    browser device phone
    browser open https://chat.example.org/
    browser click 'text=Log in with id.example.org'
    shown 'a new phone is told that the provider is down' '.sso' 'link from a device'
    browser screenshot "$instance/provider-down.png"
    browser open "$link"
    browser click 'text=Log in as bob'
    eventually browser_shows '#room-list' 'alerts'
    browser open 'https://chat.example.org/#alerts'
    shown 'it logs in by pairing' '#log' 'Drill'
    browser screenshot "$instance/phone.png"

    link=$(on laptop syncnet login --pair 2>/dev/null)
    verify 'Bob pairs a new terminal' on db1 "export HOME=\$(mktemp -d); syncnet login --invitation '$link' bob && syncnet send alerts paired-bob"
    link=$(on chat1 sudo syncnetctl user pair kim 2>/dev/null)
    verify 'the operator pairs one for Kim' on db1 "export HOME=\$(mktemp -d); syncnet login --invitation '$link' kim && syncnet send alerts paired-kim"
    shown 'the phone gets their messages' '#log' 'paired-kim'
    browser device kim
    shown "so does Kim's browser" '#log' 'paired-bob'
    browser device desktop
}

# It ends its lane, because it changes the configuration.
drill_sso_outage() {
    start_identity_provider
    manual=$sso_manual follow 'Set up the provider'
    sign_on
    sign_on_under_faults
    browser device desktop
    turn_off_passwords
    kill -STOP "$(</run/oidc.pid)"
    restart_all_servers
    verify_alert
    verify 'Bob posts from his terminal' post laptop
    verify_health
    pair_devices
    use_emergency_account
    verify 'every message is stored' has_all_messages chat2
    sync_users
    kill -KILL "$(</run/oidc.pid)"
}
