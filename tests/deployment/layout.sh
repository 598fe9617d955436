# shellcheck shell=bash disable=SC2034  # the other files use the variables
#
# The hosts and files of the reference deployment. Names and addresses are those of docs/install/three-sites.md.

# shellcheck source=scripts/test/containers.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../scripts/test/containers.sh"

parts=$root/tests/deployment
manual=$root/docs/install/three-sites.md
cache=$root/target/deployment
image=$cache/image
# The logs and screenshots of this instance, which outlast it.
instance=$cache/instances/${SYNCNET_DEPLOYMENT:-default}
pages=$instance/pager.jsonl

servers=(chat1 chat2 chat3)
cron_hosts=(chat1 laptop db1)
# The host "provider" runs the name servers, the CA and the paging service.
hosts=(provider "${servers[@]}" laptop desktop monitor db1)
declare -gA address=([chat1]=10.1.0.1 [chat2]=10.2.0.1 [chat3]=10.3.0.1 [laptop]=10.4.0.1 [desktop]=10.5.0.1
    [monitor]=10.6.0.1 [db1]=10.7.0.1 [provider]=10.9.0.1)
name_servers=(10.9.0.1 10.9.0.2)

operator_recipient=+15550100
on_call_recipient=+15550101

# put HOST PATH: writes standard input to a file on a host.
put() {
    cat >"/run/hosts/$1/root$2"
}

# in_parallel FUNCTION HOST...: calls a function with each host at once. Prints their output one after another.
in_parallel() {
    local host status=0
    local -A pid
    for host in "${@:2}"; do
        "$1" "$host" >"/run/$host.output" &
        pid[$host]=$!
    done
    for host in "${@:2}"; do
        wait "${pid[$host]}" || status=1
        cat "/run/$host.output"
    done
    return "$status"
}

# Prints the time in milliseconds since the Unix epoch.
now() {
    echo $((${EPOCHREALTIME//[!0-9]/} / 1000))
}

# local_curl HOST ARGUMENT...: sends a request to a host's loopback address, whatever the state of its links.
local_curl() {
    ip netns exec "$1" curl --fail --silent --show-error --max-time 10 --noproxy '*' "${@:2}"
}
