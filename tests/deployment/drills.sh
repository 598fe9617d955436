# shellcheck shell=bash
#
# Each drill injects faults, checks the promise, and unless it fails, leaves the deployment as it found it:
#
#   An alert raised now reaches the pager, the browser and the terminal within 30 seconds, or the operator is paged with
#   the true cause within six minutes. With a connected majority and valid certificates, only the first counts.
#
# To add one, define drill_NAME, and add its name to a lane in runner.sh.

# shellcheck source=tests/deployment/manual.sh
source "$(dirname "${BASH_SOURCE[0]}")/manual.sh"
# shellcheck source=tests/deployment/faults.sh
source "$(dirname "${BASH_SOURCE[0]}")/faults.sh"
# shellcheck source=tests/deployment/checks.sh
source "$(dirname "${BASH_SOURCE[0]}")/checks.sh"

drill_no_fault() {
    local since
    since=$(now)
    verify_alert
    verify_jobs "$since"
    verify_health
    verify 'the browser can fail over to every server' browser_shows '#health' '3 of 3 online'
    verify 'the invitation has the shared name' prints chat1 'syncnetctl invite new' 'https://chat\.example\.org/'
    verify 'a login at the shared name works' \
        on db1 "SYNCNET_PASSWORD='$password' HOME=\$(mktemp -d) syncnet login bob -s chat.example.org --tls system"
}

# --- DNS

# survive_dns FAULT...: restarts all servers during a fault of DNS. Only the browser and Alertmanager get hosts entries.
survive_dns() {
    local host since
    verify_within 90 "$(now)" 'the cron jobs have worked once' jobs_have_reported 0
    follow 'Prepare for a DNS outage'
    "$@"
    verify 'a lookup fails or is slow' on laptop '! timeout 2 getent hosts chat1.example.org'
    restart_all_servers
    since=$(now)
    verify_alert
    verify_jobs "$since"
    for host in "${servers[@]}"; do
        verify "syncnetctl status on $host finds all servers" prints "$host" 'sudo syncnetctl status' '3/3 servers online'
    done
    verify 'the browser reloads the page' browser reload
    verify_within "$alert_limit" "$(now)" 'the reloaded page connects' browser_host
    for host in desktop monitor; do
        on "$host" "sudo sed -i '2,\$d' /etc/hosts"
    done
}

drill_dns_silent() {
    survive_dns silence_name_servers "${name_servers[@]}"
    restore_name_servers
}

drill_dns_nxdomain() {
    survive_dns update_zone delete
    verify 'the answer was NXDOMAIN' prints laptop 'dig chat.example.org' 'status: NXDOMAIN'
    update_zone add
}

drill_dns_half_dead() {
    survive_dns silence_name_servers "${name_servers[0]}"
    verify 'the second name server answered' on laptop getent hosts chat1.example.org
    restore_name_servers
}

# --- One server

# Prints the server that the browser uses, after it has loaded the page from the shared name.
server_behind_shared_name() {
    browser reload
    eventually browser_host
    browser_host
}

drill_hung_server() {
    local host
    host=$(server_behind_shared_name)
    report "$host hangs"
    freeze "$host"
    verify_alert
    verify 'the laptop can post' post laptop
    thaw "$host"
    verify_health
}

drill_cut_off_server() {
    local host
    host=$(server_behind_shared_name)
    report "$host is cut off from the other servers, but not from clients"
    disconnect "$host" "${servers[@]}"
    verify_alert
    verify 'the laptop can post' post laptop
    reconnect_all
    verify_health
}

# chat3 leads, so its successor has to notice the problem and report it.
drill_dead_server() {
    local since returned
    since=$(now)
    lose_site chat3
    verify_alert
    verify_operator_paged "$since" '^problem: .*server3 is offline'
    sleep_until "$page_limit" "$since"
    verify 'the operator is paged once' operator_got "$since" problem
    ((failures == 0)) || return 0
    restore_site chat3
    returned=$(now)
    verify_alert
    verify_operator_paged "$returned" '^problem_resolved: .*server3'
    verify 'the operator gets nothing else' operator_got "$since" 'problem problem_resolved'
    verify_health
}

# The cluster lacks a server for six minutes in all, which is longer than a single problem may last.
drill_rolling_restart() {
    local since host stopped
    since=$(now)
    for host in "${servers[@]}"; do
        on "$host" sudo systemctl stop syncnetd
        stopped=$(now)
        verify_alert
        sleep_until 120 "$stopped"
        on "$host" sudo systemctl start syncnetd
        eventually api "$host" readyz
    done
    sleep 15
    verify 'the operator is not paged' operator_got "$since" ''
    verify 'the user on call gets only the alerts' on_call_got_only_alerts "$since"
}

# --- Certificates

# served_certificate HOST OPTION: prints a part of the certificate that a server presents.
served_certificate() {
    on monitor "openssl s_client -connect $1.example.org:443 </dev/null 2>/dev/null | openssl x509 -noout $2"
}

# serves_other_key HOST KEY
serves_other_key() {
    local key
    key=$(served_certificate "$1" -pubkey) && [[ $key != "$2" ]]
}

# renew HOST: runs the service that certbot's timer starts.
renew() {
    local key
    key=$(served_certificate "$1" -pubkey)
    on "$1" sudo systemctl start certbot.service
    verify_within 15 "$(now)" "$1 presents a new key" serves_other_key "$1" "$key"
}

drill_renewal() {
    local host since
    for host in "${servers[@]}"; do
        verify "certbot's timer runs on $host" on "$host" systemctl is-active certbot.timer
        renew "$host"
        verify 'syncnetctl check is OK on every server' is_healthy
    done
    since=$(now)
    verify 'the login on a server works' post chat1
    on chat1 sudo systemctl stop syncnetd
    verify 'that login also accepts the keys of the other servers' post chat1
    verify 'the login on the laptop works' post laptop
    # Connections that predate the renewal would prove nothing.
    restart_all_servers
    verify_alert
    verify_jobs "$since"
}

# The servers get certificates that last a minute, and then their renewal stops.
drill_expiry() {
    local host expiry renewed
    use_ca "$brief_ca_port"
    for host in "${servers[@]}"; do
        on "$host" sudo systemctl stop certbot.timer
        renew "$host"
        # The first certificate to expire starts the clock.
        : "${expiry:=$(date +%s000 --date "$(served_certificate "$host" -enddate | cut -d = -f 2)")}"
    done
    sleep "$brief_lifetime"
    for host in "${servers[@]}"; do
        verify "clients reject $host" prints monitor "curl -sS https://$host.example.org/readyz" 'certificate has expired'
    done
    for host in 1 2 3; do
        verify_operator_paged "$expiry" "^problem: .*on server$host, the certificate expired"
    done
    ((failures == 0)) || return 0
    use_ca "$ca_port"
    renewed=$(now)
    for host in "${servers[@]}"; do
        on "$host" sudo systemctl start certbot.timer
        renew "$host"
    done
    verify_alert
    verify_operator_paged "$renewed" '^problem_resolved: .*certificate'
    verify_health
}

# --- Two sites

# runbook HOST COMMAND: runs a command of the runbook for the loss of two sites.
runbook() {
    verify "the runbook has $2" grep -qF "\$ $2" <<<"$(section "$root/docs/operate/take-over.md" 'Lose two of three sites')"
    type_on "$1" "$2"
}

has_stopped() {
    prints "$1" 'sudo journalctl --boot --unit syncnetd --lines 5; systemctl is-active syncnetd' '^(inactive|failed)$'
}

is_one_cluster() {
    local host
    for host in "${servers[@]}"; do
        prints "$host" 'sudo syncnetctl member list' '^3 voters' || return
    done
}

# run_script ARGUMENT...: runs syncnet with the login of a script that rarely connects.
run_script() {
    on db1 "SYNCNET_PASSWORD='$password' XDG_STATE_HOME=\$HOME/script syncnet $*"
}

# back_up HOST: runs the service that the backup timer starts.
back_up() {
    on "$1" 'sudo systemctl start syncnet-backup || { sudo journalctl --unit syncnet-backup --lines 5; false; }'
}

# go_on_with_one_site SINCE: chat1 has been alone since then.
go_on_with_one_site() {
    verify_operator_paged "$1" '^quorum_lost: '
    runbook chat1 'sudo syncnetctl restore --take-over --dry-run'
    runbook chat1 'sudo syncnetctl restore --take-over'
    verify_alert
    verify 'the backup continues' back_up chat1
    verify 'the login on the laptop works' post laptop
    verify 'the script posts' run_script send alerts alone
    verify_operator_paged "$1" '^quorum_restored: '
    verify_operator_paged "$1" '^problem: .*tolerates no failure'
}

# rejoin_former_members SINCE: chat2 and chat3 have had a reason to retire since then.
rejoin_former_members() {
    local host
    for host in chat2 chat3; do
        verify_within "$alert_limit" "$1" "$host stops" has_stopped "$host"
    done
    verify_alert
    for host in chat2 chat3; do
        verify "$host stays stopped" has_stopped "$host"
        runbook "$host" 'sudo syncnetctl rejoin'
    done
    verify_within 60 "$(now)" 'every server is one of three voters' is_one_cluster
    verify_health
    verify 'the login on the laptop works' post laptop
    for host in "${servers[@]}"; do
        verify_within 10 "$(now)" "$host has every acknowledged message" has_all_messages "$host"
    done
    verify_alert
}

# lose_the_survivor SINCE: checks that nothing depends on chat1 any more, although it has been alone since then.
lose_the_survivor() {
    verify_within "$page_limit" "$(now)" 'the operator has no open page' operator_has_no_open_page "$1"
    lose_site chat1
    verify 'the script, which has seen only the survivor, posts' run_script send --timeout "$alert_limit" alerts after
    verify "the backup timer's command succeeds" back_up chat2
    verify_alert
    verify 'the operator still has no open page' operator_has_no_open_page "$1"
    restore_site chat1
    verify_health
}

# Only the survivor's messages outlast a takeover, so this waits until it has the last one.
prepare_for_the_loss() {
    verify 'a script logs in' run_script login bob -s chat1.example.org --tls system
    verify 'chat1 has a backup' back_up chat1
    verify 'chat2 has a backup' back_up chat2
    verify 'the laptop can post' post laptop
    eventually has_all_messages chat1
}

# The two sites lose power. They return together, so they have a quorum before they can reach the survivor.
drill_two_sites_lost() {
    local since host
    prepare_for_the_loss
    since=$(now)
    lose_site chat2
    lose_site chat3
    go_on_with_one_site "$since"
    link chat2 chat3 up=1 >/dev/null
    boot chat2
    boot chat3
    eventually prints chat2 'curl -sS --connect-to ::127.0.0.1 -w "%{http_code}" https://chat2.example.org/readyz' '200$'
    reconnect_all
    rejoin_former_members "$(now)"
    for host in chat2 chat3; do
        verify "$host has logged why it stopped" prints "$host" 'sudo journalctl --boot --unit syncnetd' 'this server has retired'
    done
    lose_the_survivor "$since"
}

# The two sites are cut off together, and keep accepting messages, so only the operator may retire them.
drill_two_sites_split() {
    local since met host others=(provider chat1 laptop desktop monitor db1)
    prepare_for_the_loss
    on chat2 "SYNCNET_PASSWORD='$password' syncnet login ann" >/dev/null
    since=$(now)
    disconnect chat2 "${others[@]}"
    disconnect chat3 "${others[@]}"
    go_on_with_one_site "$since"
    verify 'the other side accepts a message' on chat2 syncnet send alerts 'written on the other side'
    reconnect_all
    met=$(now)
    for host in chat1 chat2; do
        verify_within "$alert_limit" "$met" "syncnetctl check is CRITICAL on $host" prints "$host" 'sudo syncnetctl check' CRITICAL
        verify_within "$alert_limit" "$met" "$host names the cause" prints "$host" 'sudo syncnetctl status --json' takeover_disputed
    done
    verify 'the other side keeps running' on chat3 systemctl is-active syncnetd
    for host in chat2 chat3; do
        runbook "$host" 'sudo syncnetctl retire'
    done
    rejoin_former_members "$(now)"
    verify 'its message is kept in the data that was set aside' on chat2 "sudo grep -rq 'written on the other side' /var/lib/syncnet"
    lose_the_survivor "$since"
}

# run_drill NAME: exits with 1 if a check fails.
run_drill() {
    declare -F "drill_${1//-/_}" >/dev/null || fail "unknown drill $1"
    report "drill $1"
    "drill_${1//-/_}"
    browser screenshot "$instance/$1.png"
    ((failures == 0))
}
