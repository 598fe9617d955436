# shellcheck shell=bash
#
# Follows docs/install/three-sites.md. The first line of a numbered step names its hosts, and its code blocks run on each:
#
#   console   Commands after "$ ", typed into a terminal. Their output is ignored.
#   chat      Lines after "ROOM> ", typed into the terminal chat
#   crontab   Lines for the user's crontab
#   others    A file, whose first line is "# PATH", or "# Add to PATH" to append

# shellcheck source=tests/deployment/provider.sh
source "$(dirname "${BASH_SOURCE[0]}")/provider.sh"
# shellcheck source=tests/deployment/clients.sh
source "$(dirname "${BASH_SOURCE[0]}")/clients.sh"
# shellcheck source=tests/deployment/old_release.sh
source "$(dirname "${BASH_SOURCE[0]}")/old_release.sh"

# section FILE HEADING: prints the text under a second-level heading.
section() {
    awk -v heading="## $2" '/^## / { inside = $0 == heading } inside' "$1" | grep . || fail "$1 has no section $2"
}

invitation_link() {
    grep -aoE "https://[^[:space:]']*#join=[^[:space:]']*" /run/transcript | tail -n 1
}

# run_commands HOST BLOCK
run_commands() {
    local commands command
    mapfile -t commands < <(sed -n 's/^\$ //p' <<<"${2//$'\\\n'/}" | tr -s ' ')
    for command in "${commands[@]}"; do
        [[ $command != *LINK* ]] || command=${command/LINK/"$(invitation_link)"}
        if [[ $command == 'syncnet alerts' ]]; then
            start_terminal "$command"
        else
            type_on "$1" "$command" | tee -a /run/transcript
        fi
    done
}

# write_file HOST BLOCK
write_file() {
    local header=${2%%$'\n'*} tee=tee
    [[ $header == '# '* ]] || fail "a block of the manual names no file: $header"
    [[ $header != '# Add to '* ]] || tee+=' -a'
    [[ ${header##* } != /* ]] || tee="sudo $tee"
    echo "$1: $header"
    on "$1" "$tee ${header##* }" <<<"${2/SECRET/"$(tsig_secret)"}" >/dev/null
}

# run_block HOST LANGUAGE BLOCK
run_block() {
    local block line
    block=$(adapt_to_release <<<"$3")
    case $2 in
    console) run_commands "$1" "$block" ;;
    chat) while read -r line; do type_in_terminal "$line" </dev/null; done <<<"$(sed -n 's/^[a-z]*> //p' <<<"$block")" ;;
    crontab) on "$1" crontab - <<<"$block" ;;
    *) write_file "$1" "$block" ;;
    esac
}

# run_blocks HOST: runs the code blocks of the caller's `step`.
run_blocks() {
    local lines line language block=''
    mapfile -t lines <<<"$step"
    for line in "${lines[@]}"; do
        if [[ $line == '   ```'?* ]]; then
            language=${line##*\`} block=''
        elif [[ $line == '   ```' ]]; then
            run_block "$1" "$language" "$block"
        else
            block+=${line#   }$'\n'
        fi
    done
}

# run_step TEXT
run_step() {
    local step=$1 first_line=${1%%$'\n'*} host named=()
    for host in "${hosts[@]}"; do
        [[ $first_line != *"\`$host\`"* ]] || named+=("$host")
    done
    ((${#named[@]} > 0)) || fail "a step of the manual names no host: $first_line"
    in_parallel run_blocks "${named[@]}"
}

# follow HEADING: runs the steps of a section.
follow() {
    local text steps step
    text=$(section "$manual" "$1")
    mapfile -d $'\f' -t steps < <(sed -E 's/^[0-9]+\. /\f&/' <<<"$text")
    ((${#steps[@]} > 1)) || fail "the section $1 has no steps"
    for step in "${steps[@]:1}"; do
        run_step "$step"
    done
}

# await_servers: waits until every server is ready, with a certificate that the system trusts.
await_servers() {
    local host
    for host in "${servers[@]}"; do
        eventually on monitor curl --fail --silent --show-error --max-time 5 "https://$host.example.org/readyz"
    done
}

# Follows all sections but "Prepare for a DNS outage", which would keep the browser and Alertmanager from using DNS.
follow_the_manual() {
    local host
    copy_package "$SYNCNET_PACKAGE" chat1
    copy_package "$SYNCNET_PACKAGE" laptop
    for host in "${cron_hosts[@]}"; do
        ln -s true "/run/hosts/$host/root/usr/bin/check.sh"
    done
    prepare_for_release
    follow 'Install the servers'
    follow 'Get the certificates'
    await_servers
    follow 'Add the users'
    follow 'Watch cron jobs'
    follow 'Connect Alertmanager'
    start_browser
    eventually terminal_shows 'on call'
    eventually on monitor curl --fail --silent localhost:9093/-/ready
    on chat1 syncnet token new --scope read drills >/run/read.token 2>/dev/null
}
