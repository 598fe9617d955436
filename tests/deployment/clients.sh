# shellcheck shell=bash
#
# What the user on call has open: the terminal client in tmux on the laptop, and Chromium on the desktop.

# shellcheck source=tests/deployment/layout.sh
source "$(dirname "${BASH_SOURCE[0]}")/layout.sh"

# start_terminal COMMAND
start_terminal() {
    on laptop "LANG=C.UTF-8 tmux new-session -d -x 200 -y 50 ${1@Q} \; set remain-on-exit on"
    eventually terminal_shows 'Alerts are posted here'
}

type_in_terminal() {
    on laptop "tmux send-keys -l ${1@Q} && tmux send-keys Enter"
}

terminal_text() {
    on laptop tmux capture-pane -p -J -S -200
}

# terminal_shows TEXT: prints the last lines if it does not.
terminal_shows() {
    local text
    text=$(terminal_text)
    [[ $text == *"$1"* ]] || ! tail -n 5 <<<"$text"
}

# browser COMMAND [ARGUMENT...]: runs a command of browser.mjs.
browser() {
    local argument query=()
    for argument in "${@:2}"; do
        query+=(--data-urlencode "argument=$argument")
    done
    curl --silent --fail-with-body --max-time 60 --noproxy '*' --unix-socket /run/browser.sock --get "${query[@]}" "localhost/$1"
}

# browser_shows SELECTOR TEXT: prints the state of the connection if it does not.
browser_shows() {
    [[ $(browser text "$1") == *"$2"* ]] || ! browser text '#health, #band, #sentence, .error-code'
}

# Prints the host to which the browser is connected.
browser_host() {
    [[ $(browser text '#sentence') =~ ^Connected\ to\ server([1-3]) ]] && echo "chat${BASH_REMATCH[1]}"
}

start_browser() {
    local devtools=http://127.0.0.1:9222
    # The container does not permit the namespaces of Chromium's sandbox.
    on desktop sudo systemd-run --quiet --unit chromium --uid admin chromium --headless --no-sandbox --disable-gpu \
        --no-first-run --disable-background-networking --disable-component-update --remote-debugging-port=9222 \
        --user-data-dir=/home/admin/chromium about:blank
    eventually on desktop curl --fail --silent "$devtools/json/version"
    ip netns exec desktop env -i "$(command -v node)" "$parts/browser.mjs" "$root/target/page/node_modules" "$devtools" /run/browser.sock &
    eventually test -S /run/browser.sock
    browser open 'https://chat.example.org/#alerts'
    browser login bob "$password"
    eventually browser_shows '#log' 'Alerts are posted here'
}
